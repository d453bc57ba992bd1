#include "clusterd/programs/clusterctl/databases/hand_back.hpp"

#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/programs/clusterctl/compare/compare_verb.hpp"
#include "clusterd/programs/clusterctl/databases/adoption_plan.hpp"
#include "clusterd/programs/clusterctl/databases/database_pair.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <csignal>

namespace clusterd::tool {
namespace {

bool is_removed_database(ResourceSpec const& resource, Spec const& after) {
    return !database_type_of(resource.type).empty() && find_by_name(after, resource.name).resource == nullptr;
}

ResourceSpec removed_database(Spec const& before, Spec const& after, std::string const& name) {
    for (GroupSpec const& group : before.groups)
        for (ResourceSpec const& resource : group.resources)
            if (is_removed_database(resource, after)) return resource;
    throw Stop{exit_refused, fmt::format("refused: {} has no replicated database. Omit --hand-back", name)};
}

NodeIndex node_with_all_writes(Status const& status, std::string const& resource) {
    ReplicationStatus const& replication = status.replicated.at(resource);
    if (replication.last_primary) {
        CopyStatus const& copy = replication.copies[at(*replication.last_primary)];
        if ((copy.current || copy.chosen) && copy.state.role != CopyRole::unknown) return *replication.last_primary;
    }
    throw Stop{
        exit_refused,
        fmt::format("refused: no available copy of {} is known to have all writes. 'clusterctl status' shows how to choose one",
                    resource)};
}

PackagedDatabase packaged_server_of(DatabasePair const& pair, std::string const& node, ResourceSpec const& resource) {
    AdoptionWish const wish{.attributes = {resource.attributes.begin(), resource.attributes.end()}};
    for (PackagedDatabase const& server : pair.perform(node, {.server = {.type = resource.type}}).servers)
        if (is_wanted_server(server, wish)) return server;
    throw Stop{exit_refused, fmt::format("refused: no packaged unit on {} has the data directory, port and configuration of {}. "
                                         "Make the package's configuration match, or omit --hand-back",
                                         node, resource.name)};
}

// The primary may have moved since the plan was made, so the choice is checked when nothing can write any more.
void stop_and_remove(DatabasePair const& pair, std::string const& resource, NodeIndex node, std::string const& before,
                     std::string const& after) {
    bool const was_serving = pair.status().replicated.at(resource).copies[at(node)].state.role == CopyRole::primary;
    try {
        pair.give({.verb = Verb::offline, .target = resource});
        pair.await([&](Status const& status) {
            return status.replicated.at(resource).copies[at(node)].state.role == CopyRole::stopped ? ""
                                                                                                   : "The server is shutting down.";
        });
        if (node_with_all_writes(pair.status(), resource) != node)
            throw Stop{exit_failed, "the primary has just moved. Repeat the command"};
        pair.activate(before, after);
    } catch (Stop const&) {
        if (was_serving) pair.give({.verb = Verb::online, .target = pair.status().replicated.at(resource).group});
        throw;
    }
}

}  // namespace

void warn_of_released_databases(Spec const& before, editing::Edit& removal) {
    ParseResult const after = parse_config(removal.xml, "");
    if (!after.spec) return;
    for (GroupSpec const& group : before.groups)
        for (ResourceSpec const& resource : group.resources)
            if (is_removed_database(resource, *after.spec))
                removal.notes.push_back(fmt::format(
                    "Both nodes keep a copy of {}. If the server's own unit is enabled, each node serves its copy after "
                    "the next boot, without replication. Disable that unit, or keep one server with --hand-back.",
                    resource.name));
}

int hand_back_database(Options const& options, std::string const& name, editing::Dependents dependents, ApplyChoices const& choices,
                       bool dry_run) {
    if (!choices.confirm.empty()) throw Stop{exit_usage, "a hand-back cannot be rolled back. Omit --confirm"};
    DatabasePair const pair(options, choices);
    if (!is_root_on_a_node(options) || !pair.manages_packaged_servers(""))
        throw Stop{exit_refused,
                   "refused: --hand-back needs root on a node that runs this version of clusterd as a systemd service"};
    CheckedFile const before = pair.configuration();
    editing::Edit const edit = setup::value_or_stop(editing::with_removal(before.xml, name, dependents), exit_refused);
    CheckedFile const after = checked_text(edit.xml, "the new configuration", MachineChecks::skipped);
    ResourceSpec const resource = removed_database(before.spec, after.spec, name);
    NodeIndex const node = node_with_all_writes(pair.status(), resource.name);
    std::string const& primary = before.spec.nodes[at(node)].name;
    std::string const& replica = before.spec.nodes[at(other(node))].name;
    DatabaseRequest const release = pair.release_request(node, packaged_server_of(pair, primary, resource), resource);
    std::string const& unit = release.server.unit;
    if (!pair.manages_packaged_servers(replica))
        throw Stop{exit_refused,
                   fmt::format("refused: {0} is down or has an older clusterd, so {1} cannot be disabled there, and could "
                               "later serve old data. Start, upgrade or replace {0} first",
                               replica, unit)};

    for (std::string const& note : edit.notes) pair.dialog.say(note, "Note: ");
    std::vector<std::string> const steps{
        fmt::format("Disable {} on {}. Its copy of the data stays.", unit, replica),
        fmt::format("Stop these resources, and remove them from the cluster: {}.",
                    fmt::join(compare(before.spec, after.spec).dropped, ", ")),
        fmt::format("Enable and start {} on {}. The server will listen only where its own configuration says.", unit, primary)};
    if (dry_run) {
        pair.list(steps);
        return pair.finish("This was a dry run. Nothing was changed.");
    }
    pair.confirm(steps);
    // An interruption would leave the database stopped.
    for (int const number : {SIGINT, SIGHUP, SIGPIPE}) std::signal(number, SIG_IGN);
    pair.perform(replica, {DatabaseStep::retire, release.server});
    stop_and_remove(pair, resource.name, node, before.xml, after.xml);
    try {
        pair.perform(primary, release);
    } catch (Stop& stop) {
        stop.message = fmt::format("{}.\n{} has left the cluster. Its data is in {} on {}.", trim_end(stop.message, ". "),
                                   resource.name, release.server.data, primary);
        throw;
    }
    return pair.finish(fmt::format("{} runs on {} without the cluster. Point the clients to that machine.", unit, primary));
}

}  // namespace clusterd::tool
