// Explains why a quorum disk or witness that this node can read still gives no vote.
#pragma once

#include "clusterd/adapters/quorum/quorum.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/wire/readiness.hpp"

#include <optional>

namespace clusterd {

// `status` is the core's own. Any other failure is left to the diagnosis.
std::optional<Finding> trouble_of_readable_vote(Node const& node, Status const& status, QuorumHealth const& health);

}  // namespace clusterd
