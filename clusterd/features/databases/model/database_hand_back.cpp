#include "clusterd/features/databases/model/database_hand_back.hpp"

#include "clusterd/features/databases/model/first_primary.hpp"
#include "clusterd/operations/procedures/configuration_steps.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "config/edit/command_stamp.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace clusterd::procedures {
namespace {

// The primary may have moved since the plan was made, so the choice is checked when nothing can write any more.
void stop_handed_database(MachinePair& pair, DatabaseHandBack const& plan) {
    pair.give({.verb = Verb::offline, .target = plan.resource});
    Status status;
    pair.await(plan.timeout, [&] {
        status = pair.nodes[0]->status();
        CopyRole const role = replication_in(status, plan.resource).copies[at(index_in(status, plan.primary))].state.role;
        return role == CopyRole::stopped ? "" : "the server is shutting down";
    });
    if (node_with_all_writes(status, plan.resource) != index_in(status, plan.primary))
        throw Stop{exit_failed, "the primary has just moved. Repeat the command"};
}

// The revision carries the journal's id, because a removal by another command says nothing about where the newest data is.
std::string mark_of_removal(MachinePair& pair, DatabaseHandBack const& plan) {
    return "hand-back [" + pair.node(plan.primary).perform(ReadJournal{}).head.id + "]";
}

void remove_handed_database(MachinePair& pair, DatabaseHandBack const& plan, HandBackMeans const& means) {
    pair.give({.verb = Verb::apply,
               .config = unread_config(editing::with_stamp(means.proposed, means.active)),
               .base = hash_config(means.active),
               .reason = mark_of_removal(pair, plan)});
}

void restart_handed_database(MachinePair& pair, DatabaseHandBack const& plan) {
    if (!is_configured(pair, plan.resource))
        return pair.warn(plan.resource +
                         " has left the cluster, but another command has changed the configuration, so either node may have the "
                         "newest data. If no server runs, add the database again, and then hand it back.");
    std::string const group = replication_in(pair.nodes[0]->status(), plan.resource).group;
    if (!plan.was_serving || group.empty()) return;
    // A resource that fails to start is the cluster's concern, and must not keep the next attempt from running.
    auto const failure = pair.attempt([&] { pair.give({.verb = Verb::online, .target = group}); });
    if (failure && (failure->code != exit_failed || failure->result.empty())) throw Stop{*failure};
    if (failure) pair.warn(failure->message);
}

// The server already runs, so a node that is lost or too old for this costs only a warning.
void remove_files_of_cluster(MachinePair& pair, DatabaseHandBack const& plan) {
    PackagedDatabase const& server = plan.release.server;
    for (std::string const& node : {plan.primary, plan.replica}) {
        auto const failure = pair.attempt([&] {
            for (std::string const& note : pair.node(node).perform(TidyDatabase{server})) pair.say(node + ": " + note);
        });
        if (failure)
            pair.warn(fmt::format("On {}, the files with 'clusterd' in their names remain in and beside {}.", node, server.data));
    }
    pair.say(fmt::format("{}: Its copy of the data stays in {} until you delete it.", plan.replica, server.data));
}

// The unit has stood for the cluster's replica, and becomes inactive only when systemd gets to it.
bool replica_has_rival_server(MachinePair& pair, DatabaseHandBack const& plan) {
    PackagedDatabase const& server = plan.release.server;
    auto const activity = [&] {
        for (PackagedDatabase const& found : pair.node(plan.replica).perform(InspectDatabases{server.type}).servers)
            if (found.unit == server.unit && found.running) return fmt::format("{} is active on {}", server.unit, plan.replica);
        return std::string();
    };
    return pair.attempt([&] { pair.await(std::chrono::seconds(45), activity); }) && !activity().empty();
}

void release_handed_database(MachinePair& pair, DatabaseHandBack const& plan) {
    if (is_configured(pair, plan.resource)) return pair.warn(plan.resource + " has been added again, and stays in the cluster.");
    PackagedDatabase const& server = plan.release.server;
    if (replica_has_rival_server(pair, plan))
        return pair.warn(fmt::format("{} has been started on {}, so it stays stopped on {}, which had the primary.", server.unit,
                                     plan.replica, plan.primary));
    for (std::string const& note : pair.node(plan.primary).perform(plan.release)) pair.say(plan.primary + ": " + note);
    remove_files_of_cluster(pair, plan);
}

}  // namespace

NodeIndex node_with_all_writes(Status const& status, std::string const& resource) {
    ReplicationStatus const replication = replication_in(status, resource);
    if (replication.last_primary) {
        CopyStatus const& copy = replication.copies[at(*replication.last_primary)];
        if ((copy.current || copy.chosen) && copy.state.role != CopyRole::unknown) return *replication.last_primary;
    }
    throw Stop{
        exit_refused,
        fmt::format("refused: no available copy of {} is known to have all writes. 'clusterctl status' shows how to choose one",
                    resource)};
}

Procedure hand_back_procedure(DatabaseHandBack const& plan, HandBackMeans const& means) {
    std::string const& unit = plan.release.server.unit;
    Procedure procedure{.kind = "hand back",
                        .command = "remove " + plan.name + " --hand-back",
                        .plan = pack(plan),
                        .undone = "The database was not handed back."};
    // The primary's unit must not start at a boot either, until clusterd's settings are removed.
    procedure.steps.push_back({"disable the units",
                               fmt::format("Disable {} on {}. Its copy of the data stays.", unit, plan.replica), "",
                               [=](MachinePair& pair) {
                                   for (auto const& node : pair.nodes) node->perform(RetireDatabase{plan.release.server});
                               }});
    procedure.steps.push_back(
        {"stop the database",
         fmt::format("Stop these resources, and remove them from the cluster: {}.", fmt::join(means.removed, ", ")), "",
         [=](MachinePair& pair) { stop_handed_database(pair, plan); }, StepPhase::stop});
    procedure.steps.push_back({"apply the configuration", "", "",
                               [=](MachinePair& pair) { remove_handed_database(pair, plan, means); }, StepPhase::configure});
    procedure.final_steps.push_back(
        {"start the unit",
         fmt::format("Enable and start {} on {}. The server will listen only where its own configuration says.", unit,
                     plan.primary),
         "", [=](MachinePair& pair) { release_handed_database(pair, plan); }});
    procedure.has_passed_the_point = [=](MachinePair& pair) {
        await_earlier_commands(pair);
        return !is_configured(pair, plan.resource) &&
               pair.nodes[0]->status().origin.reason.starts_with(mark_of_removal(pair, plan));
    };
    procedure.way_back.push_back({"start the database", "", "", [=](MachinePair& pair) { restart_handed_database(pair, plan); }});
    return procedure;
}

}  // namespace clusterd::procedures
