// Runs a procedure, which is a list of steps that changes both machines. docs/internals/procedures.md gives the rules.
#pragma once

#include "clusterd/operations/procedures/pair.hpp"

namespace clusterd::procedures {

// Procedures are combined by these. Their final steps come after all of them.
enum class StepPhase : std::uint8_t {
    prepare,    // The application runs as before.
    stop,       // It is stopped, and its last changes are copied.
    configure,  // The configuration changes.
    start,      // It is started in its new place.
};

struct ProcedureStep {
    std::string name;      // For errors and JSON, such as "start the pair".
    std::string change;    // Its sentence in the printed plan, if it has one.
    std::string progress;  // The line that announces it, if it has one.
    std::function<void(MachinePair&)> run;
    std::optional<StepPhase> begins = {};  // Otherwise it belongs to the phase of the step before it. The first phase is `prepare`.
};
using ProcedureSteps = std::vector<ProcedureStep>;

struct Procedure {
    // The journals store these three, so they contain no secret. A later run makes the procedure again from `kind` and `plan`,
    // but does not use `steps`.
    std::string kind = {};
    std::string command = {};  // Without the word clusterctl, such as "add service nginx".
    std::string plan = {};

    // The point of no return lies between these lists. Each final step is safe to repeat.
    ProcedureSteps steps = {};
    ProcedureSteps final_steps = {};

    // These run before the inverses of held journals. They work from every state in which `steps` or they themselves can end.
    ProcedureSteps way_back = {};
    // It is asked before an undo, if the cluster or an operator can pass the point of no return without the runner.
    std::function<bool(MachinePair&)> has_passed_the_point = {};
    // The journals are open until a step calls hold_journals(). Otherwise they are held from the start.
    bool starts_open = false;
    // It can be repeated without the journals, so it goes on if they cannot be written.
    bool has_own_record = false;
    std::string undone = "All changes were undone.";
};

// The sentences of the printed plan, and a JSON array of the steps.
Texts changes_of(Procedure const& procedure);
std::string steps_json(Procedure const& procedure);

// Throws Stop with the failed step, the cause and the state in which the machines are left.
void run_procedure(MachinePair& pair, Procedure const& procedure);
void hold_journals(MachinePair& pair);

// The most advanced head in the nodes' journals. The caller has made sure that no runner is at work.
std::optional<JournalHead> unfinished_procedure(MachinePair& pair);
// Completes or undoes what unfinished_procedure() has found, and returns true if it was completed. Throws Stop if neither works.
bool settle_procedure(MachinePair& pair, Procedure const& procedure);

// Runs a survey or a dialog. If it fails, the error names the step, and the ports that it has opened are closed.
void prepare_procedure(MachinePair& pair, std::string const& command, std::function<void()> const& work);

}  // namespace clusterd::procedures
