// A node that keeps a group offline releases its permit, so that the peer can take over through the quorum disk (protocol.md,
// "What can't be stopped" and "What can't be stored").
//
//   active -> draining         A killed resource is still present. The node's other groups move to the peer first.
//   draining -> active         The resource is gone, or the peer can no longer take over.
//   draining -> stepped_down   The other groups have moved, or the time for that is over.
//   active -> stepped_down     Decisions cannot be stored, or cannot reach the peer. This can also happen while draining.
//   stepped_down -> active     The trigger is gone and nothing runs here, or an operator forces quorum.
//
// Before it steps down for its store or its sync channel, the node writes its last decision to the quorum disk. That can overlap
// with draining, so it is not a state here (see Membership::handing_down).
#pragma once

#include "clusterd/core/node/node_view.hpp"
#include "clusterd/core/node/peer_store_check.hpp"

namespace clusterd {

class StepDown {
public:
    enum class State : std::uint8_t { active, draining, stepped_down };
    enum class Trigger : std::uint8_t { none, unstoppable_resource, leftovers, store_unwritable, sync_channel_down };

    StepDown(NodeView const& node, Membership& membership, Emergency& emergency)
        : node_(node), membership_(membership), emergency_(emergency) {}

    State state() const { return state_; }
    Trigger trigger() const { return trigger_; }
    // The problem that the trigger stands for, with the names of the resource and group if there are any.
    Reason problem() const;
    bool waits_for_peer_store() const { return peer_store_.has_asked(); }
    Instant next_wakeup() const;

    // Call this in every round of a step. `leaving` says that clusterd is being stopped.
    void advance(bool leaving, Effects& out);
    // A node with leftovers can start nothing, so it must not keep the quorum disk from its peer.
    void release_disk_if_leftovers(Effects& out);
    void note_peer_can_store() { peer_store_.note_answer(node_.now); }
    // The operator has forced quorum, and takes responsibility for whatever is left here.
    void override_by_force();

    BrokenInvariant broken_invariant() const {
        CLUSTERD_INVARIANT((state_ == State::active) == (trigger_ == Trigger::none));
        CLUSTERD_INVARIANT(state_ != State::draining || waits_for_removal());
        CLUSTERD_INVARIANT(trigger_ != Trigger::unstoppable_resource || !resource_.empty());
        CLUSTERD_INVARIANT(state_ != State::stepped_down || !membership_.permitted(node_.now));
        return peer_store_.broken_invariant();
    }

private:
    void become_active();
    void begin_draining(GroupSpec const& blocked);
    void step_down(Trigger trigger, ReasonCode because, Effects& out);

    void watch_for_unstoppable();
    void step_down_if_drained(Effects& out);
    void step_down_if_store_is_unwritable(bool leaving, Effects& out);
    void step_down_if_sync_is_down(bool leaving, Effects& out);
    void rejoin_if_recovered(Effects& out);
    Reason rejoin_reason() const;

    bool waits_for_removal() const { return trigger_ == Trigger::unstoppable_resource || trigger_ == Trigger::leftovers; }
    Duration decision_timeout() const;
    bool peer_could_win_disk() const;
    bool peer_could_take_over() const;
    bool ensure_decision_on_quorum_disk();

    NodeView const& node_;
    Membership& membership_;
    Emergency& emergency_;

    State state_ = State::active;
    Trigger trigger_ = Trigger::none;
    std::string resource_;  // For Trigger::unstoppable_resource: the resource, and its group.
    std::string group_;
    Instant draining_since_ = long_ago;
    Instant rejoin_at_ = long_ago;  // While the peer serves, the node stays away until then.
    PeerStoreCheck peer_store_;
};

}  // namespace clusterd
