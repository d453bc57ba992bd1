// What the configuration's addresses and networks mean on this node, whose interfaces may have other names than the peer's.
#pragma once

#include "clusterd/adapters/gate/keeper.hpp"
#include "clusterd/adapters/link/interfaces.hpp"
#include "clusterd/adapters/link/networks.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/wire/node_addresses.hpp"

#include <string>
#include <vector>

namespace clusterd {

// Every ip-address resource with the kernel's name of its interface. That name is empty while no interface is in its subnet.
std::vector<AddressKeeper::Address> floating_addresses(Spec const& spec, NodeIndex self, Interfaces const& interfaces);

// The node's other addresses, without those of the loopback network.
std::vector<NodeAddress> own_addresses(std::string const& node, Interfaces const& interfaces,
                                       std::vector<AddressKeeper::Address> const& floating);

struct LocalNetworks {
    std::vector<NetworkSpec> networks;
    std::vector<Networks::NextHops> next_hops;
    bool operator==(LocalNetworks const&) const = default;
};
LocalNetworks local_networks(Spec const& spec, NodeIndex self);

}  // namespace clusterd
