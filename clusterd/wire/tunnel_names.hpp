// The names of the encrypted tunnel on a node.
#pragma once

#include <cstdint>

namespace clusterd {

// It is the tunnel's UDP port, the TCP port from which it is tested, and the number of its routing table.
inline constexpr std::uint16_t tunnel_port = 7784;
// Its addresses are only borrowed from other interfaces, so they do not count as the node's.
inline constexpr char tunnel_interface[] = "clusterd0";

}  // namespace clusterd
