// The entry points of the feature standby that need no header of their own.
#pragma once

#include "clusterd/core/model/status.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"

namespace clusterd::tool {

// `clusterctl clients`: shows what the nodes see when they try the services as clients do, and accepts intended changes.
void add_clients(Syntax const& app, Options const& options, Chosen& chosen);

// The part of `check-standby` that has each node try the start of its peer's groups.
// Prints the results unless `silent`. Throws Stop if a node refuses.
std::vector<TrialStatus> run_trials(Daemon& daemon, Status const& status, bool silent);
// Only for the resources with automatic trials, and only as root. It prints the results that the evidence leaves unexplained.
std::vector<TrialStatus> run_usual_trials(Daemon& daemon, Status const& status, bool silent);

}  // namespace clusterd::tool
