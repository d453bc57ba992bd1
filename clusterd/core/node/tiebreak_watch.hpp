// Connects a node to its tiebreaker, which is a fence device or a gateway. It tells Membership what the decisions say, tells
// Fencing when to break a tie, combines decisions that were made apart, and explains all of this in the status.
#pragma once

#include "clusterd/core/membership/fencing.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/core/node/node_view.hpp"
#include "clusterd/core/node/serving_ability.hpp"

namespace clusterd {

class TiebreakWatch {
public:
    explicit TiebreakWatch(NodeView const& node) : node_(node) {}

    Tiebreaker::Facts facts(bool leaving);
    // Call this after facts(). Returns true if the node is seeking and unfit, whatever its third vote is.
    bool weigh_ability(NetworkStates const& networks);
    // Removes the groups that do not fail over on the gateway vote.
    event::AddressesProbed only_movable_groups(event::AddressesProbed round) const;
    // Changes the view if this node may fence its peer in order to become alone.
    void ask_for_fencing(Fencing::View& view) const;
    // Call this after Replication has learned the follower's decision, and before anything is built on it.
    void reunite_decisions(Replication& replication) const;
    void add_to_status(Now now, Fencing const& fencing, Status& status) const;

private:
    // A group that fails over on the gateway vote.
    struct Movable {
        GroupSpec const* spec = nullptr;
        Claims bit = 0;
        bool own = false, draining = false;
        bool startable = false;  // It should be online, and this node owns it or could take it over.
    };
    // What a decision gives to each node. It is counted once for each decision.
    struct Shares {
        DecisionPtr of;
        bool fences_second = false;  // This node owns fewer of the groups that should be online.
        std::uint32_t allowed_on_peer = 0;
        bool owns_fixed_group = false;
        bool gains_by_fencing = false;  // This node has a group to protect, or could take one over.
        std::vector<Movable> movable;
    };

    void count_shares(DecisionPtr const& decision);
    bool has_stopped_everything() const;
    void add_gateway_facts(Tiebreaker::Facts& facts);
    void find_contested_groups(Tiebreaker::Facts& facts);
    FencingPlace fencing_place() const;
    bool has_skipped_turn() const { return skipped_turn_after_ == node_.membership.out_of_contact_since(); }
    Instant fencing_due() const;
    void warn_of_fencing(Now now, Fencing const& fencing, Status& status) const;
    std::string why_gateway_is_not_enough(Now now) const;
    void warn_of_gateway(Now now, Status& status) const;

    NodeView const& node_;
    Shares shares_;
    std::set<std::string> contested_;
    ServingAbility ability_ = ServingAbility::fit;
    Instant weighed_at_ = long_ago;
    Instant skipped_turn_after_ = forever;  // After this loss of contact, the node was unfit when its turn to fence came.
};

// Why a node that is alone on the gateway vote must not turn `before` into `after`, or no reason.
Reason refusal_while_apart(Decision const& before, Decision const& after, NodeIndex self);

}  // namespace clusterd
