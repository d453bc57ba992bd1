// Gives the tunnel's WireGuard interface its keys and its one peer.
#pragma once

#include "clusterd/features/tunnel/model/messages/tunnel_messages.hpp"

namespace clusterd::tunnel {

// The sessions continue unless the key is new. It throws after a failure.
procedures::TunnelDevice configure_wireguard(procedures::TunnelOrder const& order);

// Whether the interface belongs to wireguard-go.
bool has_userspace_wireguard();

}  // namespace clusterd::tunnel
