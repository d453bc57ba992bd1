// Moves between two joined nodes: when the next owner of a group may start it (protocol.md, "Decisions").
//
// The decision says "draining at A, then B". As soon as A reports, under that very decision, that the whole group is stopped, A
// has *released* the group and B starts it. The decision "owner B" follows, and nobody waits for it.
//
// This is safe because a released group returns to A only by way of B. A leader that cancels a move (may_stay in planner.hpp)
// either is A and stops reporting under the decision, or is B and starts nothing from then on.
#pragma once

#include "clusterd/core/node/node_view.hpp"

#include <algorithm>
#include <set>

namespace clusterd {

class Handover {
public:
    using Groups = std::set<std::string>;

    Handover(NodeView const& node, Reconciler& reconciler) : node_(node), reconciler_(reconciler) {}

    bool is_moving(std::string const& group) const { return outgoing_.contains(group) || incoming_.contains(group); }
    Groups const& released_by_peer() const { return released_by_peer_; }
    // The groups that this node has released, or may have.
    Groups const& released_here() const { return released_here_; }

    // The node acts on the decision `current` instead of `previous`. Returns the groups that now begin to move here.
    std::vector<GroupSpec const*> follow(Decision const* previous, Decision const* current);

    // The receiving side.
    void peer_supports_release();
    void peer_disconnected() { peer_supports_release_ = false; }
    void note_peer_news() { unchecked_.all = true; }
    void note_peer_news(std::string const& group);
    void take_released_groups();
    // Once this node's permit has expired, the peer may take over the groups that it had released.
    void forget_peer_releases();

    // The giving side.
    DecisionId decision_to_report_under();
    void note_own_report();

    BrokenInvariant broken_invariant() const {
        CLUSTERD_INVARIANT(is_subset(released_by_peer_, incoming_));
        CLUSTERD_INVARIANT(is_subset(released_here_, outgoing_));
        return nullptr;
    }

private:
    // The incoming groups about which the peer has reported something since take_released_groups() last checked.
    struct Unchecked {
        bool all = true;
        Groups groups;
    };

    static bool is_subset(Groups const& part, Groups const& whole) {
        return std::includes(whole.begin(), whole.end(), part.begin(), part.end());
    }
    bool is_being_cancelled(std::string const& group, NodeIndex destination) const;
    bool is_stopped(std::string const& group, Report const& report) const;

    NodeView const& node_;
    Reconciler& reconciler_;

    Groups incoming_;
    Groups released_by_peer_;
    Unchecked unchecked_;
    bool peer_supports_release_ = false;  // An older clusterd does not keep to the rule above.

    Groups outgoing_;
    Groups released_here_;
    DecisionId checked_under_;       // The decision of this node's report when released_here_ was last updated.
    DecisionPtr checked_proposal_;   // The proposal that proposal_cancels_ describes.
    bool proposal_cancels_ = false;  // It keeps an outgoing group here.
};

}  // namespace clusterd
