// Keeps a command from beginning a replication that nothing would encrypt.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/features/tunnel/model/tunnel_course.hpp"
#include "clusterd/operations/procedures/pair.hpp"

namespace clusterd::tool {

// Why the machine cannot carry the flow in the tunnel, as a clause. It is empty if the machine can.
std::string lack_of_tunnel(procedures::MachinePair const& pair, procedures::Machine& machine, tunnel::ReplicationFlow const& flow);

// Only the flow's link and kind matter. It throws Stop unless both nodes can encrypt the flow, or its link is private.
void require_encryption(procedures::MachinePair const& pair, Spec const& spec, tunnel::ReplicationFlow const& flow);

}  // namespace clusterd::tool
