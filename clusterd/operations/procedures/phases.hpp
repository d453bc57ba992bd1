// Selects the steps of a procedure by their phases.
#pragma once

#include "clusterd/operations/procedures/runner.hpp"

namespace clusterd::procedures {

inline ProcedureSteps steps_of_phases(ProcedureSteps const& steps, StepPhase first, StepPhase last) {
    ProcedureSteps selected;
    StepPhase phase = StepPhase::prepare;
    for (ProcedureStep const& step : steps) {
        phase = step.begins.value_or(phase);
        if (phase >= first && phase <= last) selected.push_back(step);
    }
    return selected;
}

inline ProcedureSteps steps_of_phase(ProcedureSteps const& steps, StepPhase phase) {
    return steps_of_phases(steps, phase, phase);
}

}  // namespace clusterd::procedures
