// Compares what keeps a group from running on each node: see "Waiting" in docs/internals/protocol.md.
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/core/model/report.hpp"

namespace clusterd {

// What is known about one node.
struct NodeFacts {
    Report const* report = nullptr;   // Null if no report has arrived.
    std::uint32_t networks_up = ~0U;  // One bit for each <network>, from its heartbeat.
};

// The first network that the resource uses and whose bit in `down` is set, or null.
NetworkSpec const* network_among(Spec const& spec, ResourceSpec const& resource, std::uint32_t down);

bool is_blocked(Spec const& spec, ResourceSpec const& resource, NodeFacts const& node);

// A resource that the group needs and that is blocked on `target` but not on `owner`, or null. The group must not move to
// `target` then. An obstacle that both nodes have is no reason against a move.
ResourceSpec const* blocked_only_on(Spec const& spec, GroupSpec const& group, GroupDecision const& decision,
                                    NodeFacts const& target, NodeFacts const& owner);

// The obstacle in words, as the node reported it.
std::string describe_obstacle(Spec const& spec, ResourceSpec const& resource, NodeFacts const& node);

// The group is listed in Report::failed_groups because of an obstacle, and not because a resource has failed.
bool leaves_for_obstacle(Report const& report, GroupSpec const& group);

}  // namespace clusterd
