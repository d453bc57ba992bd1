// The routes, routing rules and firewall rules of a TunnelOrder, in the words of `ip` and `nft`.
#pragma once

#include "clusterd/features/tunnel/model/messages/tunnel_messages.hpp"

#include <set>

namespace clusterd::tunnel {

bool is_v6(procedures::TunnelLink const& link);

// The selectors of the routing rules that send a packet to the tunnel's table.
std::set<std::string> rule_selectors(procedures::TunnelOrder const& order, bool v6);

// The route to the link's peer in that table.
std::string route_over(procedures::TunnelLink const& link, bool has_own_address);

// The chains of the tunnel's firewall table.
std::string guard_chains(procedures::TunnelOrder const& order);

}  // namespace clusterd::tunnel
