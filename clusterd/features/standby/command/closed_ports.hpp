// Keeps a command from opening a port to hosts that could not reach it before.
#pragma once

#include "clusterd/features/standby/model/firewall_comparison.hpp"
#include "clusterd/operations/procedures/pair.hpp"

namespace clusterd::tool {

struct NewPorts {
    procedures::DescribeFirewall served = {};
    procedures::Texts virtual_addresses = {};
};

// Those of the resources that `planned` has, and `present` lacks.
NewPorts new_ports(Spec const& present, Spec const& planned);

// The application runs on the node `first`. It throws Stop if the other node, or a new address, would admit more hosts.
// The result is a warning if the firewalls cannot be compared.
procedures::Texts require_closed_ports(procedures::MachinePair const& pair, std::string const& first, NewPorts const& ports);

}  // namespace clusterd::tool
