// `clusterctl add ...` and `clusterctl remove NAME`: they edit the active configuration, and apply the result.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

void add_editing(Syntax const& app, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool
