// Questions about this node's addresses: which interface is in a subnet, and where a floating address is present.
#pragma once

#include "clusterd/platform/net/netlink.hpp"

#include <string>
#include <vector>

namespace clusterd::net {

// The index of the interface that has another address in whose subnet `address` lies, or 0. If several have one, an interface on
// which `address` is already present wins, then the longest prefix, then the lowest index.
int link_by_subnet(std::vector<AddressOnLink> const& local, IpAddress const& address);

// The same for a floating address. It keeps the interface that it is on if the node's own address there has gone.
int link_for_floating_address(std::vector<AddressOnLink> const& local, IpAddress const& address);

// Like find_address(), but a link-local address on another interface is a different address.
Result<std::vector<AddressOnLink>> find_floating_address(IpAddress const& address, std::string const& interface);

// Whether a floating IPv6 address should be deprecated, so that the node's own connections do not use it as their source. That is
// so if its interface has another preferred address of the same scope. Otherwise the kernel would pick one from another interface.
bool should_be_deprecated(std::vector<AddressOnLink> const& local, IpAddress const& address, int link);

}  // namespace clusterd::net
