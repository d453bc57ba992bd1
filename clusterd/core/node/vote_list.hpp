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

// For the decision that follows `before`, and has the votes `next`.
StoreId next_watched_disk(NodeView const& node, Decision const& before, Votes const& next);

// This node is the last node, and its joined peer has no vote.
bool keeps_vote_from_joined_peer(NodeView const& node);
bool sees_another_disk(NodeView const& node);  // In place of the watched one, as after `clusterctl quorum replace`.
// The votes after the first of the two decisions that give them back. next_votes() makes the second.
Votes votes_after_first_return(NodeView const& node);

}  // namespace clusterd
