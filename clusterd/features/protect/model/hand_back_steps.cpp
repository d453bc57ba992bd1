#include "clusterd/features/protect/model/hand_back_steps.hpp"

#include "clusterd/operations/procedures/phases.hpp"
#include "clusterd/wire/actions/protection.hpp"

namespace clusterd::procedures {
namespace {

ProcedureSteps steps_in_turn(ProcedureSteps first, ProcedureSteps const& second) {
    first.insert(first.end(), second.begin(), second.end());
    return first;
}

}  // namespace

Procedure joint_hand_back_procedure(Procedure const& programs, Procedure const& database) {
    // The programs stop before their database, whose change of the configuration removes the whole group.
    ProcedureSteps const steps = steps_in_turn(steps_in_turn(steps_of_phase(database.steps, StepPhase::prepare),
                                                             steps_of_phases(programs.steps, StepPhase::prepare, StepPhase::stop)),
                                               steps_of_phases(database.steps, StepPhase::stop, StepPhase::start));
    return {.kind = joint_hand_back_kind,
            .command = programs.command,
            .plan = pack(HandBackParts{programs.plan, database.plan}),
            .steps = steps,
            .final_steps = steps_in_turn(database.final_steps, programs.final_steps),
            .way_back = steps_in_turn(database.way_back, programs.way_back),
            .has_passed_the_point =
                [=](MachinePair& pair) { return database.has_passed_the_point(pair) && programs.has_passed_the_point(pair); },
            .undone = "The application was not handed back."};
}

}  // namespace clusterd::procedures
