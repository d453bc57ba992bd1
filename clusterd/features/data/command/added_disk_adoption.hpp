// `clusterctl add data` for a path that is protected already, but on or below which this node has got another disk since.
#pragma once

#include "clusterd/features/data/command/data_planning.hpp"

namespace clusterd::tool {

// Returns the exit code, or nothing if this node has no such disk.
std::optional<int> adopt_added_disks(DataPlanning const& begun, ResourceSpec const& data);

}  // namespace clusterd::tool
