// The nftables rules with which the nodes pass each other's packets on while connections finish after a move.
// See "Finishing connections" in docs/internals/protocol.md. The rules do nothing while their sets are empty.
#pragma once

#include "clusterd/platform/net/netlink.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace clusterd::gate {

inline constexpr std::uint16_t held_syns_log_group = 7780;

// One node's place in the subnet of a floating address.
struct RelayEnd {
    net::Mac mac{};
    IpAddress address = {};
    bool operator==(RelayEnd const&) const = default;
};

struct RelayPath {
    IpAddress address;
    std::string interface;
    int link = 0;
    RelayEnd own, peer;
    bool operator==(RelayPath const&) const = default;
};

// The sets of connections. A key is the client's address, the client's port and the server's port.
std::string own_connections_set(IpAddress const& address);
std::string peer_connections_set(IpAddress const& address);

// Elements that exist are kept. The sets of addresses, whose names end in 4 or 6, are:
//   moving   (netdev)             The rules apply to the address.
//   holding  (netdev)             SYNs go to the log group instead of a server.
//   leaving  (netdev, inet, arp)  This node serves only its own set of connections, and passes everything else on.
std::string relay_ruleset(std::string const& table, std::vector<RelayPath> const& paths);

}  // namespace clusterd::gate
