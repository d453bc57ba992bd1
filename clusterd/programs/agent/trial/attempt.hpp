// The work inside the sandbox: starts the candidates, runs their health checks and judges the results.
#pragma once

#include "clusterd/programs/agent/trial/trial_plan.hpp"

namespace clusterd::trial {

// It stops nothing, because the whole sandbox is killed afterwards.
std::vector<TrialStatus> attempt_starts(TrialPlan const& plan, std::vector<std::string> const& hidden);

}  // namespace clusterd::trial
