// Finds out who has the floating addresses of a proposed configuration.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/features/standby/model/messages/start_checks.hpp"

namespace clusterd {

// The resources carry this node's values. An address that is free, or whose network cannot be asked, is left out.
std::vector<AddressHolder> find_address_holders(std::vector<ResourceSpec> const& addresses);

}  // namespace clusterd
