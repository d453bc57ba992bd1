#include "clusterd/features/databases/model/database_adoption.hpp"

#include "clusterd/features/databases/model/first_primary.hpp"
#include "clusterd/operations/procedures/configuration_steps.hpp"
#include "clusterd/wire/actions/cluster.hpp"
#include "config/edit/edits.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::procedures {
namespace {

ProcedureStep provisioning_step(std::string const& node, PackagedDatabase const& server) {
    std::string const what = fmt::format("{} on {}", server.missing_package.value_or(""), node);
    return {"install the backup tool", "Install the package " + what + ", unless that would remove another package.",
            "Installing " + what, [=](MachinePair& pair) {
                for (std::string const& note : pair.node(node).perform(EquipDatabase{server}))
                    pair.warn(fmt::format("On {}, {} Install that package for later rebuilds.", node, note));
            }};
}

// With the primary's files, a former replica would serve its old data as a primary, so it stays stopped.
void stop_displaced_server(MachinePair& pair, DatabaseAdoption const& plan, PackagedDatabase const& displaced) {
    Machine& replica = pair.node(plan.replica);
    if (displaced.running && (displaced.content == DatabaseContent::empty || !plan.copies_files))
        replica.on_undo(
            ResumeDatabase{{displaced, plan.adopted.password_file, plan.adopted.peer_addresses, plan.adopted.own_addresses}});
    replica.perform(StopDatabase{displaced});
}

void copy_database_files(MachinePair& pair, DatabaseAdoption const& plan, AdoptionMeans const& means) {
    if (!plan.copies_files) return;
    activate(pair, means.staged, means.active);
    for (FilesSpec const& set : means.staged_sets) {
        pair.say("Copying " + set.path + " to " + plan.replica);
        // The daemon copies new files by itself, and a push fails if that happens between its preview and its confirmation.
        auto const push = [&] { pair.nodes[0]->perform(PushFiles{set.name, plan.primary}); };
        for (int attempts = 1; auto const failure = pair.attempt(push); ++attempts)
            if (attempts == 3) throw Stop{exit_failed, failure->message};
    }
}

void add_replica_steps(ProcedureSteps& steps, DatabaseAdoption const& plan, AdoptionMeans const& means) {
    PackagedDatabase const& server = plan.adopted.server;
    if (means.displaced) {
        PackagedDatabase const& displaced = *means.displaced;
        if (displaced.missing_package) steps.push_back(provisioning_step(plan.replica, displaced));
        std::string const change = fmt::format("Stop {} on {}{}.", server.unit, plan.replica,
                                               displaced.content == DatabaseContent::empty ? ", which has no data" : "");
        steps.push_back({"stop the other server", displaced.running ? change : "", "Preparing " + plan.replica,
                         [=](MachinePair& pair) { stop_displaced_server(pair, plan, displaced); }});
    }
    if (!means.aside.empty())
        steps.push_back({"set the other data aside", fmt::format("Set the contents of {} on {} aside.", server.data, plan.replica),
                         "", [=](MachinePair& pair) {
                             Texts const notes = pair.node(plan.replica)
                                                     .perform(SetDatabaseAside{*means.displaced, means.aside},
                                                              PutDatabaseBack{*means.displaced, means.aside});
                             for (std::string const& note : notes) pair.say(plan.replica + ": " + note);
                         }});
    steps.push_back({"create the directories", "", "",
                     [=](MachinePair& pair) { pair.node(plan.replica).perform(MakeRoomForDatabase{server}); }});
    steps.push_back({"copy the files", means.files_change, "", [=](MachinePair& pair) { copy_database_files(pair, plan, means); }});
    steps.push_back({"check the replica", "", "", [=](MachinePair&) { means.require_startable(plan.replica); }});
    steps.push_back({"apply the configuration", "", "",
                     [=](MachinePair& pair) { activate(pair, means.proposed, plan.copies_files ? means.staged : means.active); },
                     StepPhase::configure});
}

constexpr char const* withdrawal_entry = "withdraw_database";

// The cluster may have run the database until another command removed it. Either node may then have the newest data.
bool may_have_been_removed_by_hand(MachinePair& pair, DatabaseAdoption const& plan) {
    if (pair.nodes[0]->status().origin.revision < plan.revision + (plan.copies_files ? 3U : 2U)) return false;
    return std::ranges::count(pair.node(plan.primary).perform(ReadJournal{}).entries, withdrawal_entry, &JournalEntry::action) == 0;
}

// Only a server that clusterd cannot start returns to its unit, and only while no other copy can have its data.
bool cluster_keeps_database(MachinePair& pair, DatabaseAdoption const& plan) {
    await_earlier_commands(pair);
    if (!is_configured(pair, plan.resource)) return may_have_been_removed_by_hand(pair, plan);
    Status const status = pair.nodes[0]->status();
    ReplicationStatus const replication = replication_in(status, plan.resource);
    if (plan.proposed.empty()) return replication.last_primary.has_value();
    if (configuration_digest(pair.nodes[0]->configuration()) != plan.proposed) return true;
    NodeIndex const node = index_in(status, plan.primary);
    return replication.last_primary && (replication.last_primary != node || !replication.copies[at(node)].state.cannot_start ||
                                        replication.copies[at(other(node))].current);
}

void withdraw_database(MachinePair& pair, DatabaseAdoption const& plan) {
    if (replication_in(pair.nodes[0]->status(), plan.resource).last_primary) {
        pair.say(fmt::format("Returning the server on {} to {}", plan.primary, plan.adopted.server.unit));
        pair.node(plan.primary).on_undo(plan.adopted);
    }
    pair.node(plan.primary).perform(NoteInverse{withdrawal_entry, packed(ReadJournal{})});
    restore_revision(pair, plan.revision, plan.proposed);
    std::string const active = pair.nodes[0]->configuration();
    activate(pair, without_staging_group(active), active);
}

// The units are blocked only while the resource exists. Without it, each node would boot with a server of its own.
void retire_adopted_units(MachinePair& pair, DatabaseAdoption const& plan) {
    if (!is_configured(pair, plan.resource)) return;
    choose_adopted_copy(pair, plan);
    for (auto const& node : pair.nodes) node->perform(RetireDatabase{plan.adopted.server});
}

}  // namespace

std::string without_staging_group(std::string const& xml) {
    auto const edit = editing::with_removal(xml, staging_group, editing::Dependents::refuse);
    return edit ? edit->xml : xml;
}

std::string database_title(PackagedDatabase const& server) {
    if (server.type == "postgres") return "PostgreSQL " + server.series;
    if (server.type == "mariadb") return "MariaDB " + server.series;
    return (server.user == "valkey" ? "Valkey " : "Redis ") + server.series;
}

Procedure adoption_procedure(DatabaseAdoption const& plan, AdoptionMeans const& means) {
    PackagedDatabase const& server = plan.adopted.server;
    Procedure procedure{.kind = "add database", .command = "add database " + server.type, .plan = pack(plan)};
    ProcedureSteps& steps = procedure.steps;
    bool const is_new = !plan.proposed.empty();
    if (is_new) steps.push_back({"check the primary", "", "", [=](MachinePair&) { means.require_startable(plan.primary); }});
    if (server.missing_package) steps.push_back(provisioning_step(plan.primary, server));
    if (server.root_is_denied)
        steps.push_back(
            {"create the account", "", "", [=](MachinePair& pair) {
                 pair.node(plan.primary).perform(AdmitToDatabase{server, means.root_password, plan.adopted.password_file});
             }});
    if (is_new) add_replica_steps(steps, plan, means);
    steps.push_back(
        {"start the primary",
         fmt::format("{} {} on {} as the primary, with the data in {} and port {}.{}", server.running ? "Restart" : "Start",
                     database_title(server), plan.primary, server.data, server.port, means.reach.empty() ? "" : " " + means.reach),
         "", [=](MachinePair& pair) { choose_adopted_copy(pair, plan); }, StepPhase::start});
    steps.push_back({"wait for the primary",
                     fmt::format("Create the account clusterd_replication, and build the replica on {} while the primary serves.",
                                 plan.replica),
                     "", [=](MachinePair& pair) { await_first_primary(pair, plan); }});
    procedure.final_steps.push_back({"disable the units", fmt::format("Disable {} on both nodes.", server.unit), "",
                                     [=](MachinePair& pair) { retire_adopted_units(pair, plan); }});
    procedure.has_passed_the_point = [=](MachinePair& pair) { return cluster_keeps_database(pair, plan); };
    procedure.way_back.push_back({"remove the resource", "", "", [=](MachinePair& pair) { withdraw_database(pair, plan); }});
    procedure.undone = fmt::format("The database was not adopted, and stays with {} on {}.", server.unit, plan.primary);
    if (plan.copies_files)
        procedure.undone += fmt::format(
            " {} keeps any files that were copied, and a server with data that was stopped there stays stopped.", plan.replica);
    return procedure;
}

}  // namespace clusterd::procedures
