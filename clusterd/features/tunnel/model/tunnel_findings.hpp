// Says why a resource's replication does not use the tunnel, or cannot get through it.
#pragma once

#include "clusterd/core/model/finding.hpp"
#include "clusterd/features/tunnel/model/tunnel_course.hpp"

namespace clusterd::tunnel {

struct TunnelSight {
    std::string node = {}, peer = {};
    std::vector<procedures::TunnelLink> links = {};
    TunnelPorts blocked = {};  // Their last two tests from this node have failed.
};

// The sentence about a port that has failed its test, and the step.
Finding blocked_flow(ReplicationFlow const& flow, TunnelSight const& sight, bool is_encrypted);

std::vector<Finding> tunnel_findings(TunnelState const& own, TunnelState const& peer, TunnelSight const& sight);

}  // namespace clusterd::tunnel
