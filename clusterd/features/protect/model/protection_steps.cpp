#include "clusterd/features/protect/model/protection_steps.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/model/mirror_steps.hpp"
#include "clusterd/features/databases/model/database_adoption.hpp"
#include "clusterd/features/databases/model/first_primary.hpp"
#include "clusterd/operations/procedures/configuration_steps.hpp"
#include "clusterd/operations/procedures/phases.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::procedures {
namespace {

void take_part_step(MachinePair& pair, ProcedureStep const& step) {
    if (!step.progress.empty()) pair.say(step.progress);
    step.run(pair);
}

void take_all(MachinePair& pair, ProcedureSteps const& steps) {
    for (ProcedureStep const& step : steps) take_part_step(pair, step);
}

void keep_changes_so_far(MachinePair& pair) {
    for (auto const& node : pair.nodes) node->perform(KeepChanges{});
}

// Both journals have a part before its first change, so a later run may use either journal.
class ProtectionRun {
public:
    ProtectionRun(ProtectionParts parts, ProtectionMeans means) : parts_(std::move(parts)), means_(std::move(means)) {}

    void create_mirror(MachinePair& pair) {
        Procedure const mirror = means_.plan_mirror();
        parts_.mirror = mirror.plan;
        record(pair);
        take_all(pair, mirror.steps);
        keep_changes_so_far(pair);
        parts_.mirror.clear();
    }

    void prepare_database(MachinePair& pair) {
        PlannedPart planned = means_.plan_database();
        parts_.database = planned.procedure.plan;
        record(pair);
        with_database_ = std::move(planned.proposed);
        database_steps_ = std::move(planned.procedure.steps);
        take_all(pair, steps_of_phase(database_steps_, StepPhase::prepare));
    }

    void prepare_application(MachinePair& pair) {
        std::string const active = parts_.database.empty() ? pair.nodes[0]->configuration() : with_database_;
        parts_.earlier = configuration_digest(active);
        pending_ = means_.plan_application(active);
        take_all(pair, steps_of_phase(pending_.steps, StepPhase::prepare));
    }

    // The server still runs under its unit.
    void add_database(MachinePair& pair) {
        take_all(pair, steps_of_phases(database_steps_, StepPhase::stop, StepPhase::configure));
        await_adoptable_copies(pair, adoption());
    }

    void stop_application(MachinePair& pair) {
        parts_.application = pending_.plan;
        record(pair);
        take_all(pair, steps_of_phase(pending_.steps, StepPhase::stop));
    }

    void start_database(MachinePair& pair) { take_all(pair, steps_of_phase(database_steps_, StepPhase::start)); }
    void start_application(MachinePair& pair) {
        take_all(pair, steps_of_phases(pending_.steps, StepPhase::configure, StepPhase::start));
    }

    void disable_units(MachinePair& pair) const {
        if (!parts_.database.empty()) take_all(pair, adoption_procedure(adoption()).final_steps);
        if (!parts_.application.empty()) take_all(pair, application_procedure(addition()).final_steps);
    }

    // The group's earlier resources are online before the stop too, so the configuration must have changed.
    bool serves_in_cluster(MachinePair& pair) const {
        return !parts_.application.empty() && application_procedure(addition()).has_passed_the_point(pair) &&
               configuration_digest(pair.nodes[0]->configuration()) != parts_.earlier &&
               (parts_.database.empty() || adoption_procedure(adoption()).has_passed_the_point(pair));
    }

    void settle_mirror(MachinePair& pair) const {
        if (parts_.mirror.empty()) return;
        Procedure const mirror = mirror_procedure(unpack<MirrorAddition>(parts_.mirror));
        if (mirror.has_passed_the_point(pair)) return keep_changes_so_far(pair);
        take_all(pair, mirror.way_back);
    }

    void withdraw_application(MachinePair& pair) const {
        if (parts_.application.empty()) return;
        take_all(pair, steps_of_phases(application_procedure(addition()).way_back, StepPhase::prepare, StepPhase::configure));
    }

    // Afterwards the server accepts writes, in the cluster or under its unit.
    void settle_database(MachinePair& pair) const {
        if (parts_.database.empty()) return;
        DatabaseAdoption const plan = adoption();
        Procedure const database = adoption_procedure(plan);
        await_earlier_commands(pair);
        if (replication_in(pair.nodes[0]->status(), plan.resource).last_primary) await_primary_beside_application(pair, plan);
        if (database.has_passed_the_point(pair)) {
            keep_changes_so_far(pair);
            return take_all(pair, database.final_steps);
        }
        take_all(pair, database.way_back);
        // The inverses would run only after the application's start. This one is safe to repeat.
        Machine& primary = pair.node(plan.primary);
        if (std::ranges::any_of(primary.perform(ReadJournal{}).entries,
                                [](JournalEntry const& each) { return each.inverse.name == ReleaseDatabase::name; }))
            primary.perform(plan.adopted);
        pair.say(database.undone);
    }

    void restart_application(MachinePair& pair) const {
        if (parts_.application.empty()) return;
        Procedure const application = application_procedure(addition());
        take_all(pair, steps_of_phase(application.way_back, StepPhase::start));
        if (!addition().units.empty() || !addition().directories.empty()) pair.say(application.undone);
    }

private:
    DatabaseAdoption adoption() const { return unpack<DatabaseAdoption>(parts_.database); }
    ApplicationAddition addition() const { return unpack<ApplicationAddition>(parts_.application); }

    void record(MachinePair& pair) const {
        for (auto const& node : pair.nodes) node->perform(ReviseJournal{pack(parts_)});
    }

    // The group may have failed over meanwhile. It returns, unless the application's newest data has stayed on the other node.
    void await_primary_beside_application(MachinePair& pair, DatabaseAdoption const& plan) const {
        std::string const why = pair.obstacle_to([&] {
            if (await_first_primary(pair, plan) == plan.primary || parts_.application.empty()) return;
            if (ApplicationAddition const application = addition(); holder_of_application(pair, application).name == plan.primary)
                pair.give({.verb = Verb::move, .target = application.group, .to = plan.primary});
        });
        if (!why.empty()) pair.warn(why);
    }

    ProtectionParts parts_;
    ProtectionMeans const means_;
    std::string with_database_;  // The configuration.
    ProcedureSteps database_steps_;
    Procedure pending_;  // The application's part.
};

}  // namespace

Procedure protection_procedure(ProtectionParts const& parts, ProtectionMeans const& means) {
    auto const run = std::make_shared<ProtectionRun>(parts, means);
    auto const step = [&run](char const* name, std::string const& change, auto work) {
        return ProcedureStep{name, change, "", std::bind_front(work, run)};
    };
    Procedure procedure{.kind = protection_kind, .command = parts.command, .plan = pack(parts), .steps = means.preparation};
    ProcedureSteps& steps = procedure.steps;
    if (means.plan_mirror)
        steps.push_back(step("create the mirror", "Create a mirror for the data.", &ProtectionRun::create_mirror));
    if (means.plan_database)
        steps.push_back(
            step("prepare the database", "Prepare both nodes for the database's replication.", &ProtectionRun::prepare_database));
    if (means.plan_application) {
        std::string const copying = fmt::format("Copy {}, while the application runs.", listed(means.directories));
        steps.push_back(step("copy the data", means.directories.empty() ? "" : copying, &ProtectionRun::prepare_application));
        if (means.plan_database) steps.push_back(step("add the database", "", &ProtectionRun::add_database));
        steps.push_back(step("stop the application", "Stop the application.", &ProtectionRun::stop_application));
        if (means.plan_database)
            steps.push_back(step("start the database", "Restart the database as the primary.", &ProtectionRun::start_database));
        steps.push_back(step("start the application", "Start the application in the cluster.", &ProtectionRun::start_application));
    }
    procedure.final_steps = {step("disable the units",
                                  means.plan_application ? "Leave the units' starts to the cluster, on both nodes." : "",
                                  &ProtectionRun::disable_units)};
    procedure.has_passed_the_point = std::bind_front(&ProtectionRun::serves_in_cluster, run);
    procedure.way_back = {step("remove an unfinished mirror", "", &ProtectionRun::settle_mirror),
                          step("hand the application back", "", &ProtectionRun::withdraw_application),
                          step("start the database", "", &ProtectionRun::settle_database),
                          step("start the application", "", &ProtectionRun::restart_application)};
    procedure.undone = fmt::format(
        "The application runs as before. Installed packages, copied files and the group's finished parts were kept. To go on, "
        "run: clusterctl {}",
        parts.command);
    return procedure;
}

}  // namespace clusterd::procedures
