// Decides which ports use the tunnel (docs/internals/tunnel.md). Both nodes apply the same rules to each other's states.
#pragma once

#include "clusterd/features/tunnel/model/messages/tunnel_messages.hpp"

#include <set>

namespace clusterd::tunnel {

using procedures::ReplicationFlow;
using procedures::ReplicationFlows;
using procedures::TunnelDevice;
using procedures::TunnelPorts;
using procedures::TunnelState;

struct CourseFacts {
    bool has_all_votes = false;
    bool trial_is_over = false;
    std::set<std::string> outdated = {};  // These resources lack a second current copy.
    std::set<std::string> in_maintenance = {};
    std::vector<std::size_t> private_links = {};
};

// The flows of both nodes, by port. A flow is new if either node says so.
ReplicationFlows flows_of_both(TunnelState const& own, TunnelState const& peer);

// A process in the path of a mirror could deadlock.
bool suits(TunnelDevice device, ReplicationFlow const& flow);
// Whether both nodes have a device that suits the flow.
bool can_carry(ReplicationFlow const& flow, TunnelState const& own, TunnelState const& peer);
// Whether one of the nodes is known to lack such a device.
bool cannot_carry(ReplicationFlow const& flow, TunnelState const& own, TunnelState const& peer);

// The state of an absent peer is empty.
void advance(TunnelState& own, TunnelState const& peer, CourseFacts const& facts);

}  // namespace clusterd::tunnel
