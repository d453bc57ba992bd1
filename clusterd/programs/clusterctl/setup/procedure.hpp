// The order of setup's phases, and what setup prints before and after the changes.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "clusterd/programs/clusterctl/setup/answers.hpp"

namespace clusterd::tool::setup {

// Returns the exit code, or throws Stop after it has undone its changes.
int run_setup(Options const& options, Answers answers);

}  // namespace clusterd::tool::setup
