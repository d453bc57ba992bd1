// Tells when another machine sends a TCP packet to an address. No connection can open without one, so an address without
// connections needs no polling.
#pragma once

#include "clusterd/adapters/connections/connection_list.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <set>
#include <vector>

namespace clusterd::connections {

// One raw socket for each address, which becomes readable at the next such packet. An open socket slows the address's traffic, so
// close it then. The result is empty if the addresses are too many, or if one of them cannot be watched.
std::vector<UniqueFd> open_packet_alarms(std::set<IpAddress> const& addresses);

}  // namespace clusterd::connections
