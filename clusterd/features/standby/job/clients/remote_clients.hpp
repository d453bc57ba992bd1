// Finds the subnets from which clients have come through a router, and this node's routes to them. It sends no packet.
#pragma once

#include "clusterd/features/standby/job/clients/own_network.hpp"

namespace clusterd::clients {

// Call it after examine_network().
void examine_remote_clients(Network& network, OwnAddresses const& own);

}  // namespace clusterd::clients
