// What the configuration and the decision say about the replication between the nodes.
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/features/tunnel/model/tunnel_course.hpp"

namespace clusterd::tunnel {

// The flows of the databases, and the mirrors among `known`. A known flow stays as new as it was.
ReplicationFlows configured_flows(Spec const& spec, Decision const& decision, ReplicationFlows const& known);

// Only its lists are set.
CourseFacts course_facts(Spec const& spec, Decision const& decision);

// It is empty if no traffic could need the tunnel: both nodes are on one machine, or their only link is private.
std::vector<procedures::TunnelLink> tunnel_links(Spec const& spec, NodeIndex self);

}  // namespace clusterd::tunnel
