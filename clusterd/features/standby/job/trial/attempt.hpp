// The work inside the sandbox: starts the candidates, runs their health checks and judges the results.
#pragma once

#include "clusterd/features/standby/job/trial/trial_plan.hpp"
#include "clusterd/wire/trial_records.hpp"

namespace clusterd::trial {

// It stops nothing, because the whole sandbox is killed afterwards.
TrialResult attempt_starts(TrialPlan const& plan, std::vector<TrialBaseline> const& baselines,
                           std::vector<std::string> const& hidden);

}  // namespace clusterd::trial
