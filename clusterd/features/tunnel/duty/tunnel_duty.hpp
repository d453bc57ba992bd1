// The duty "tunnel" keeps the replication between the nodes in a WireGuard tunnel (docs/internals/tunnel.md).
//
// It finds the databases in the configuration. The duty "mirror" names its ports, with a ReplicationFlow as the request's body:
// "cover" adds the flow, "release" removes it, and "await" changes nothing. The answer comes when DRBD may connect.
// It is a list, which is empty unless it has the reason for refusing a new mirror.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd::tunnel {

std::unique_ptr<Duty> make_tunnel_duty(DutyContext const& context, DutyPost& post);

}  // namespace clusterd::tunnel
