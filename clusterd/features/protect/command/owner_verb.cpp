// `clusterctl is-owner`.
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/features/protect/command/protect_verb.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::protect {
namespace {

// A job must not write below a mount that is missing.
bool has_storage_online(GroupStatus const& group) {
    return std::ranges::all_of(group.resources, [](ResourceStatus const& each) {
        return (each.type != "data" && each.type != "filesystem") || each.report.state == ResourceState::online;
    });
}

int test_ownership(Options const& options, std::string const& name) {
    Status const status = procedures::value_or_stop(parse_status(Daemon(options.socket).get("/v1/status")));
    auto const group = std::ranges::find(status.groups, name, &GroupStatus::name);
    if (group == status.groups.end())
        throw Stop{exit_refused, fmt::format("there is no group '{}'. See 'clusterctl status'", name)};
    bool const runs = group->state == GroupState::online || group->state == GroupState::partial_online;
    bool const is_owner = group->owner == status.self && status.permit != PermitSource::none && !group->draining_to && runs &&
                          has_storage_online(*group);
    if (options.json) print_json({{"group", name}, {"is_owner", is_owner}});
    return is_owner ? exit_done : exit_failed;
}

}  // namespace

void add_is_owner(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const group = std::make_shared<std::string>();
    Syntax const verb =
        app.add_subcommand("is-owner", "For scripts: print nothing, and exit with 0 only if the group runs on this node");
    verb.add_option("GROUP", *group, "The name of the group").required();
    verb.callback([&options, &chosen, group] { chosen = [&options, group] { return test_ownership(options, *group); }; });
}

}  // namespace clusterd::tool::protect
