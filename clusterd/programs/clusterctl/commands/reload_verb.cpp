#include "clusterd/diagnosis/status.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/commands/small_verbs.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/json_fields.hpp"

#include <fmt/format.h>

#include <memory>

namespace clusterd::tool {
namespace {

// The owner comes first, because a primary passes its settings to the replica.
std::vector<std::string> nodes_that_run(Status const& status, GroupStatus const& group, ResourceStatus const& resource) {
    std::vector<std::string> nodes;
    if (!group.owner) return nodes;
    auto const replication = status.replicated.find(resource.name);
    for (NodeIndex const node : {*group.owner, other(*group.owner)}) {
        auto const report = node == *group.owner ? std::optional(resource.report) : resource.on_standby;
        bool const is_replica =
            replication != status.replicated.end() && replication->second.copies[at(node)].state.role == CopyRole::replica;
        if (is_replica || (report && report->state == ResourceState::online)) nodes.push_back(status.nodes[at(node)].name);
    }
    return nodes;
}

class ReloadRun {
public:
    explicit ReloadRun(Options const& options) : options_(options), daemon_(options.socket) {}

    int run(std::string const& name) {
        auto const status = parse_status(daemon_.get("/v1/status"));
        if (!status) throw Stop{exit_failed, status.error()};
        refusal_ = fmt::format("there is no group or resource '{}'; 'clusterctl status' lists all groups and resources", name);
        for (GroupStatus const& group : status->groups) reload_in(*status, group, name);
        if (reloaded_.empty()) throw Stop{exit_refused, "refused: " + refusal_};
        if (options_.json)
            fmt::print("{}\n", json_fields::write(boost::json::object{{"reloaded", reloaded_}}));
        else if (!needs_restart_.empty())
            fmt::print("To apply the rest: clusterctl restart --rolling {}\n", needs_restart_);
        return exit_done;
    }

private:
    // SIGHUP ends many programs, so a process is reloaded only if it is named itself.
    void reload_in(Status const& status, GroupStatus const& group, std::string const& name) {
        if (group.name == name)
            refusal_ = fmt::format(
                "group {0} has no running service or database that can reload. Name a process itself, or use "
                "'clusterctl restart {0}'",
                name);
        for (ResourceStatus const& resource : group.resources) {
            bool const is_included =
                group.name == name && (resource.type == "service" || status.replicated.contains(resource.name));
            if (resource.name != name && !is_included) continue;
            std::vector<std::string> const nodes = nodes_that_run(status, group, resource);
            if (resource.name == name)
                refusal_ = nodes.empty() ? name + " is not running; it reads its configuration when it starts"
                                         : fmt::format("{0} has no way to reload; use 'clusterctl restart {0}'", name);
            for (std::string const& node : nodes) reload(resource.name, node);
        }
    }

    void reload(std::string const& resource, std::string const& node) {
        std::string body;
        try {
            body = ask_duty(daemon_, "servers/reload", json_fields::write(boost::json::object{{"resource", resource}}), node);
        } catch (Stop const& stop) {
            throw Stop{stop.code == exit_refused ? exit_failed : stop.code,
                       fmt::format("{} was not reloaded on {}: {}", resource, node, stop.message)};
        }
        std::string pending;
        auto const done = json_fields::read<bool>(body, "the daemon's response", [&pending](json_fields::Fields const& in) {
            pending = in.text_or_null("restart_pending");
            return in.flag("reloaded");
        });
        if (!done) throw Stop{exit_failed, done.error()};
        if (!*done) return;
        reloaded_.emplace_back(
            boost::json::object{{"resource", resource}, {"node", node}, {"restart_pending", json_fields::text_or_null(pending)}});
        if (!pending.empty()) needs_restart_ = resource;
        if (!options_.json)
            fmt::print("{} was reloaded on {}{}\n", resource, node,
                       pending.empty() ? "" : "; a restart is pending for: " + printable(pending));
    }

    Options const& options_;
    Daemon daemon_;
    boost::json::array reloaded_;
    std::string refusal_;  // It applies if nothing is reloaded.
    std::string needs_restart_;
};

}  // namespace

void add_reload(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const name = std::make_shared<std::string>();
    auto const verb =
        app.add_subcommand("reload", "Make a service or database read its configuration again. A process gets SIGHUP");
    verb.add_option("RESOURCE|GROUP", *name, "The resource to reload, or a group to reload its services and its database");
    verb.callback([&options, &chosen, name] {
        chosen = [&options, name] {
            if (!name->empty()) return ReloadRun(options).run(*name);
            throw Stop{exit_usage,
                       "name the resource or group to reload. To activate a changed file, use 'clusterctl apply "
                       "/etc/clusterd/cluster.xml'. To load an upgraded clusterd, use 'systemctl reload clusterd'."};
        };
    });
}

}  // namespace clusterd::tool
