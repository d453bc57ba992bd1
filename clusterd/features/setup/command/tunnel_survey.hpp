// What setup and replace-node ask and test for the encrypted tunnel (docs/internals/tunnel.md).
#pragma once

#include "clusterd/features/setup/command/session.hpp"

namespace clusterd::tool::setup {

struct RunningCluster;

// Follows --private-link. If data will be replicated over what looks like a direct cable, it asks about that.
void choose_private_links(Session& session);

// Both throw Stop if replication could not begin. They come after the offer of the ports.
void test_tunnel_port(Session& session);
void test_tunnel_of_replacement(Session& session, RunningCluster const& cluster);

}  // namespace clusterd::tool::setup
