// `clusterctl reload NAME`: services and database servers read their configuration again, on each node where they run.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

void add_reload(Syntax const& app, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool
