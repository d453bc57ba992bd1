// The attribute `udp-ports` of <service> and <process>.
#pragma once

#include "config/types.hpp"

#include <set>

namespace clusterd {

// It has no default value, so that the attributes of existing resources stay the same in an upgrade.
Attribute udp_ports_attribute();

void validate_udp_ports(ElementValidation const& element);

// Empty if the resource does not have the attribute.
std::set<int> udp_ports_of(ResourceSpec const& resource);

}  // namespace clusterd
