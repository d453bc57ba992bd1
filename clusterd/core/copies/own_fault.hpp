// Decides when a fault of a server's own files blocks its resource, so that the group moves as it does for any obstacle.
#pragma once

#include "clusterd/core/copies/situation.hpp"

namespace clusterd {

// It is empty on the owner unless the replica is current and does not share the fault.
std::string obstacle_from_own_fault(CopySituation const& s);

}  // namespace clusterd
