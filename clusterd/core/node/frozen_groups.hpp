// Decides which groups an emergency stop freezes, and whether they are thawed or killed (protocol.md, "Freezing").
//
// It promises that a group is thawed only while the node may start resources, and only if no decision that the node has seen since
// it listed the group has given it to the peer, drained it, outdated its data or changed the configuration.
#pragma once

#include "clusterd/core/model/freezing.hpp"
#include "clusterd/core/node/node_view.hpp"

namespace clusterd {

class FrozenGroups {
public:
    FrozenGroups(NodeView const& node, Emergency& emergency, Reconciler& reconciler)
        : node_(node), emergency_(emergency), reconciler_(reconciler) {}

    // Call this in every round, before a new decision is adopted.
    void advance(bool leaving, Effects& out);
    // Call this after Reconciler::forget_states().
    void note_stop(bool has_frozen, Effects& out);

    [[nodiscard]] bool would_freeze() const { return !listed_.empty(); }
    [[nodiscard]] bool is_frozen() const { return since_ != forever; }
    [[nodiscard]] bool is_frozen(std::string const& group) const;
    [[nodiscard]] std::string names() const;  // Of the listed groups, for people.
    [[nodiscard]] bool peer_may_be_frozen() const { return peer_may_be_frozen_; }
    [[nodiscard]] Instant next_wakeup() const { return is_frozen() ? since_ + longest_freeze : forever; }

private:
    struct Seen {
        std::array<DecisionPtr, 4> decisions;
        ConfigPtr config;
        bool may_list = false, must_kill = false;
        bool operator==(Seen const&) const = default;
    };

    [[nodiscard]] bool may_keep(GroupSpec const& group) const;
    void list_anew(Effects& out);
    void drop_lost_groups(Effects& out);
    void tell_guard(Effects& out) const;
    void thaw(Effects& out);

    NodeView const& node_;
    Emergency& emergency_;
    Reconciler& reconciler_;

    Seen seen_;
    ConfigPtr config_;  // The groups below point into it.
    std::vector<GroupSpec const*> freezable_, listed_;
    std::uint64_t revision_ = 0;  // Of the configuration, when the groups were listed.
    Instant since_ = forever;
    Reason owed_stop_;  // A group has been dropped from the list, and the guard may still hold it.
    bool peer_may_be_frozen_ = false;
};

}  // namespace clusterd
