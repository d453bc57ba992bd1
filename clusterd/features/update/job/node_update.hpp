// Runs packaging/update-node, or restarts this node. The script runs in a unit of its own, so it is free of clusterd's
// restrictions and outlives an upgrade of clusterd. A repeated order with the same token waits for the same run.
#pragma once

#include "clusterd/wire/operation.hpp"

namespace clusterd::ops {

// The message of a successful run is the script's result.
TaskResult update_this_node(JobOrder const& order);

}  // namespace clusterd::ops
