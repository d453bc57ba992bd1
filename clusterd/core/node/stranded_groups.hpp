// Finds the groups that stay offline for as long as this node keeps its permit. StepDown acts on the answers.
//
// Each function needs a decision that the node acts on, and returns null if there is no such group.
#pragma once

#include "clusterd/core/node/node_view.hpp"

namespace clusterd {

// A resource that has survived a kill, or whose ill storage keeps the group from stopping. A brief stall is waited for.
std::string unstoppable_resource(NodeView const& node, GroupSpec const& group);

// A group that is wanted online here, that the peer could run, and that a killed but still present resource blocks. After an
// emergency stop with leftovers, every such group is blocked, because nothing can even be probed.
GroupSpec const* group_blocked_by_unstoppable(NodeView const& node);

// A group that the peer could run, and that neither node runs or is about to run. The result is also null if stepping down would
// stop a group that only this node can run.
GroupSpec const* group_kept_offline(NodeView const& node);

// A group of this node that has used up its restarts and could fail over, or that has stopped here for a move. The result is also
// null if this node runs a group that only it can run.
GroupSpec const* group_unable_to_move(NodeView const& node);

}  // namespace clusterd
