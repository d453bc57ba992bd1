// Which stores the next decision lists as voters (protocol.md, "Stores" and "Dynamic quorum").
//
// `leaving` says that clusterd is being stopped on this node.
#pragma once

#include "clusterd/core/node/node_view.hpp"

namespace clusterd {

// Unless both nodes can use the quorum disk, the node that leaves returns its vote as its last act.
std::optional<NodeIndex> node_returning_its_vote(NodeView const& node, bool leaving);

// The votes for the decision that follows one with the votes `current`.
Votes next_votes(NodeView const& node, bool leaving, Votes const& current);

}  // namespace clusterd
