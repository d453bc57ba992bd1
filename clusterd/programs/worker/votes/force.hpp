// `clusterctl quorum force`: what the operator is shown first, and when the command is refused. Both functions only read.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/node/node.hpp"

#include <string>

namespace clusterd {

// `status` is the complete status, as StatusReport makes it.
std::string describe_forced_quorum(Node const& node, Status const& status);
Result<Done> check_forced_quorum(Node const& node, Status const& status);

}  // namespace clusterd
