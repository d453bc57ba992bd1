// `clusterctl compare`: shows how the two machines differ, and acknowledges differences.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

// Only then does the daemon reveal anything about files' contents. It records other callers' attempts as events.
bool is_root_on_a_node(Options const& options);

void add_compare(Syntax const& app, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool
