// `clusterctl fence`, `fence confirm` and `fence on`: when an operator's request is refused. The functions only read.
#pragma once

#include "clusterd/adapters/link/link.hpp"
#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/status.hpp"

#include <string>
#include <vector>

namespace clusterd {

// Only a node that runs alone may fence its peer, or accept a confirmation that the peer is off.
Result<Done> check_fence_target(Status const& status, std::string const& target);
Result<Done> check_has_fence_device(Spec const& spec, NodeIndex target);
// A recent heartbeat disproves the operator's confirmation.
Result<Done> check_is_silent(Spec const& spec, NodeIndex target, std::vector<LinkInfo> const& links, Instant now);
Result<Done> check_power_on_target(Spec const& spec, NodeIndex self, std::string const& target);

}  // namespace clusterd
