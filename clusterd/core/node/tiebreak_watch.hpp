// Connects a node to its tiebreaker, which is a fence device or a gateway. It tells Membership what the decisions say, tells
// Fencing when to break a tie, combines decisions that were made apart, and explains all of this in the status.
#pragma once

#include "clusterd/core/membership/fencing.hpp"
#include "clusterd/core/node/node_view.hpp"

namespace clusterd {

class TiebreakWatch {
public:
    explicit TiebreakWatch(NodeView const& node) : node_(node) {}

    Tiebreaker::Facts facts(bool leaving);
    // Removes the groups that do not fail over on the gateway vote.
    event::AddressesProbed only_movable_groups(event::AddressesProbed round) const;
    // Changes the view if this node may fence its peer in order to become alone.
    void ask_for_fencing(Fencing::View& view) const;
    // Call this after Replication has learned the follower's decision, and before anything is built on it.
    void reunite_decisions(Replication& replication) const;
    void add_to_status(Now now, Fencing const& fencing, Status& status) const;

private:
    // What a decision gives to each node. It is counted once for each decision.
    struct Shares {
        DecisionPtr of;
        bool fences_second = false;  // This node owns fewer of the groups that should be online.
        std::uint32_t allowed_on_peer = 0;
        bool owns_fixed_group = false;
        bool gains_by_fencing = false;  // This node has a group to protect, or could take one over.
        std::set<std::string> own_movable;
    };

    void count_shares(DecisionPtr const& decision);
    bool has_stopped_everything() const;
    Instant fencing_due() const;
    void warn_of_fencing(Now now, Fencing const& fencing, Status& status) const;
    void warn_of_gateway(Now now, Status& status) const;

    NodeView const& node_;
    Shares shares_;
};

// Why a node that is alone on the gateway vote must not turn `before` into `after`, or no reason.
Reason refusal_while_apart(Decision const& before, Decision const& after, NodeIndex self);

}  // namespace clusterd
