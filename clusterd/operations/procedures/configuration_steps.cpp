#include "clusterd/operations/procedures/configuration_steps.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/wire/actions/cluster.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "config/edit/command_stamp.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::procedures {
namespace {

struct MountProgress {
    std::size_t online = 0;
    std::string owner, failure;
};

MountProgress mount_progress(Status const& status, Texts const& resources) {
    MountProgress progress;
    for (GroupStatus const& group : status.groups)
        for (ResourceStatus const& resource : group.resources) {
            if (!group.owner || std::ranges::count(resources, resource.name) == 0) continue;
            progress.owner = status.nodes[at(*group.owner)].name;
            if (resource.report.state == ResourceState::online) ++progress.online;
            if (resource.report.state == ResourceState::failed)
                progress.failure = fmt::format("{} has failed to start: {}", resource.name, resource.report.message);
        }
    return progress;
}

}  // namespace

std::string configuration_digest(std::string const& xml) {
    return hex_text(hash_config(editing::without_stamp(xml)));
}

bool is_configured(MachinePair& pair, std::string const& resource) {
    auto const spec = parse_config(pair.nodes[0]->configuration(), "", Standing::counts).spec;
    if (!spec) throw Stop{exit_failed, "cannot read the configuration. Check that clusterctl and clusterd have the same version"};
    return find_by_name(*spec, resource).resource != nullptr;
}

NodeIndex index_in(Status const& status, std::string const& node) {
    return status.nodes[0].name == node ? NodeIndex::a : NodeIndex::b;
}

void activate(MachinePair& pair, std::string const& xml, std::string const& over) {
    auto const failure = pair.attempt([&] { pair.apply(xml, over); });
    if (failure && configuration_digest(pair.nodes[0]->configuration()) != configuration_digest(xml)) throw Stop{*failure};
}

// The leader refuses this command while another change is in progress. Without a time, it would confirm a configuration.
void await_earlier_commands(MachinePair& pair) {
    pair.await(std::chrono::minutes(1), [&pair] {
        std::string const active = pair.nodes[0]->configuration();
        return pair.obstacle_to([&] {
            pair.give({.verb = Verb::apply, .config = unread_config(active), .base = hash_config(active), .confirm_ms = 60'000});
        });
    });
}

void restore_revision(MachinePair& pair, std::uint64_t revision, std::string const& proposed) {
    std::string const active = pair.nodes[0]->configuration();
    if (configuration_digest(active) != proposed) return;
    activate(pair, pair.nodes[0]->perform(QueryDaemon{"/v1/config/revisions/" + std::to_string(revision)}), active);
}

bool keeps_resources(MachinePair& pair, Texts const& resources, std::string const& proposed) {
    await_earlier_commands(pair);
    if (!std::ranges::any_of(resources, [&pair](std::string const& name) { return is_configured(pair, name); })) return false;
    return configuration_digest(pair.nodes[0]->configuration()) != proposed ||
           mount_progress(pair.nodes[0]->status(), resources).failure.empty();
}

// Whatever the user writes to the mount point before the mount would be hidden, and stay on one node.
std::string await_mount(MachinePair& pair, Texts const& resources, Duration timeout) {
    MountProgress progress;
    pair.await(timeout, [&] {
        progress = mount_progress(pair.nodes[0]->status(), resources);
        if (!progress.failure.empty()) throw Stop{exit_failed, progress.failure};
        return progress.online == resources.size() ? ""
                                                   : "the filesystem was added, but is not mounted yet. See 'clusterctl status'";
    });
    return progress.owner;
}

}  // namespace clusterd::procedures
