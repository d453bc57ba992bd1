#include "clusterd/features/databases/command/hand_back.hpp"

#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/databases/command/adoption_survey.hpp"
#include "clusterd/features/databases/model/database_hand_back.hpp"
#include "clusterd/features/protect/model/unfinished.hpp"
#include "clusterd/features/standby/command/compare_verb.hpp"
#include "clusterd/operations/procedures/configuration_steps.hpp"
#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>

namespace clusterd::tool {
namespace {

bool is_removed_database(ResourceSpec const& resource, Spec const& after) {
    return !database_type_of(resource.type).empty() && find_by_name(after, resource.name).resource == nullptr;
}

ResourceSpec removed_database(Spec const& before, Spec const& after, std::string const& name) {
    for (GroupSpec const& group : before.groups)
        for (ResourceSpec const& resource : group.resources)
            if (is_removed_database(resource, after)) return resource;
    throw Stop{exit_refused, fmt::format("refused: {} has no replicated database and no <data>. Omit --hand-back", name)};
}

PackagedDatabase packaged_server_of(DaemonPair const& pair, std::string const& node, ResourceSpec const& resource) {
    AdoptionOptions const desired{.attributes = {resource.attributes.begin(), resource.attributes.end()}};
    for (PackagedDatabase const& server : pair.node(node).perform(procedures::InspectDatabases{resource.type}).servers)
        if (is_wanted_server(server, desired)) return server;
    throw Stop{exit_refused, fmt::format("refused: no packaged unit on {} has the data directory, port and configuration of {}. "
                                         "Make the package's configuration match, or omit --hand-back",
                                         node, resource.name)};
}

void require_released_server(DaemonPair const& pair, procedures::DatabaseHandBack const& plan) {
    PackagedDatabase const& server = plan.release.server;
    for (PackagedDatabase const& found : pair.node(plan.primary).perform(procedures::InspectDatabases{server.type}).servers)
        if (found.unit == server.unit && !found.running)
            throw Stop{exit_failed, fmt::format("{} has left the cluster, but {} does not run on {}. Its data is in {}",
                                                plan.resource, server.unit, plan.primary, server.data)};
}

int finish_hand_back(DaemonPair const& pair, procedures::DatabaseHandBack const& plan) {
    return pair.finish(fmt::format("{} runs on {} without the cluster. Point the clients to that machine.",
                                   plan.release.server.unit, plan.primary));
}

// The runner needs both journals, but the clients must not wait for a lost replica. Its unit was disabled before the stop.
void serve_without_replica(DaemonPair& pair, procedures::DatabaseHandBack const& plan, procedures::Procedure const& procedure) {
    if (manages_packaged_servers(pair, plan.replica)) return;
    if (!procedure.has_passed_the_point(pair)) {
        for (procedures::ProcedureStep const& step : procedure.way_back) step.run(pair);
        return;
    }
    pair.node(plan.primary).perform(plan.release);
    pair.say(fmt::format("{} runs on {} without the cluster.", plan.release.server.unit, plan.primary));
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

PlannedHandBack plan_database_hand_back(DaemonPair const& pair, CheckedFile const& before, std::string const& name,
                                        editing::Dependents dependents) {
    Status const status = pair.nodes[0]->status();
    editing::Edit const edit = setup::value_or_stop(editing::with_removal(before.xml, name, dependents), exit_refused);
    CheckedFile const after = checked_text(edit.xml, "the new configuration", MachineChecks::skipped);
    ResourceSpec const resource = removed_database(before.spec, after.spec, name);
    NodeIndex const node = procedures::node_with_all_writes(status, resource.name);
    std::string const& primary = before.spec.nodes[at(node)].name;
    std::string const& replica = before.spec.nodes[at(other(node))].name;
    auto const release = release_of(packaged_server_of(pair, primary, resource), resource, before.spec, primary);
    std::string const& unit = release.server.unit;
    if (!manages_packaged_servers(pair, replica))
        throw Stop{exit_refused, fmt::format("refused: {0} is down, so {1} cannot be disabled there, and could "
                                             "later serve old data. Start, upgrade or replace {0} first",
                                             replica, unit)};
    bool const was_serving = status.replicated.at(resource.name).copies[at(node)].state.role == CopyRole::primary;
    procedures::DatabaseHandBack const plan{name, primary, replica, resource.name, release, was_serving, pair.options.timeout};
    std::set<std::string> const removed = compare(before.spec, after.spec).dropped;
    return {plan, hand_back_procedure(plan, {before.xml, after.xml, {removed.begin(), removed.end()}}), after, edit.notes};
}

void perform_database_hand_back(DaemonPair& pair, PlannedHandBack const& planned) {
    if (auto const failure = procedures::failure_from([&] { run_procedure(pair, planned.procedure); })) {
        pair.ignore_interruptions(true);
        if (auto const second = procedures::failure_from([&] { serve_without_replica(pair, planned.plan, planned.procedure); }))
            pair.warn(second->message);
        throw Stop{*failure};
    }
    require_released_server(pair, planned.plan);
}

int hand_back_database(Options const& options, std::string const& name, editing::Dependents dependents, ApplyChoices const& choices,
                       bool dry_run) {
    if (!choices.confirm.empty()) throw Stop{exit_usage, "a hand-back cannot be rolled back. Omit --confirm"};
    DaemonPair pair(options, choices.yes);
    if (!is_root_on_a_node(options) || !manages_packaged_servers(pair, pair.nodes[0]->name))
        throw Stop{exit_refused,
                   "refused: --hand-back needs root on a node that runs this version of clusterd as a systemd service"};
    if (auto const ended = settle_addition(pair, dry_run); ended && ended->kind == "hand back") {
        auto const earlier = procedures::unpack<procedures::DatabaseHandBack>(ended->plan);
        if (earlier.name == name && !is_configured(pair, earlier.resource)) {
            require_released_server(pair, earlier);
            return finish_hand_back(pair, earlier);
        }
    }
    pair.require_revision(choices.revision);
    CheckedFile const before = parsed_configuration(pair.nodes[0]->configuration());
    PlannedHandBack const planned = plan_database_hand_back(pair, before, name, dependents);
    for (std::string const& note : planned.notes) pair.dialog.say(note, "Note: ");
    pair.dialog.print("The steps are:\n");
    pair.list(changes_of(planned.procedure));
    if (dry_run) return pair.finish_dry_run(planned.procedure);
    pair.confirm();
    perform_database_hand_back(pair, planned);
    return finish_hand_back(pair, planned.plan);
}

}  // namespace clusterd::tool
