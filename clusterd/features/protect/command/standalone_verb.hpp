// `clusterctl standalone`: the question. The work is in features/protect/job/standalone.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

void add_standalone(Syntax const& app, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool
