// The part of `check-standby` that has each node try the start of its peer's groups.
#pragma once

#include "clusterd/core/model/status.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"

namespace clusterd::tool {

// Prints the results unless `silent`. Throws Stop if a node refuses.
std::vector<TrialStatus> run_trials(Daemon& daemon, Status const& status, bool silent);
// Only for the resources with automatic trials, and only as root. It prints the results that the evidence leaves unexplained.
std::vector<TrialStatus> run_usual_trials(Daemon& daemon, Status const& status, bool silent);

}  // namespace clusterd::tool
