// How a node leaves the pair when clusterd is stopped (SIGTERM).
//
//   staying -> draining        The groups move to the peer or go offline. Both nodes then test the quorum disk.
//                              If either test fails, the node returns its vote.
//   draining -> marking_disk   The node releases its permit, and writes the stop mark to the quorum disk.
//   draining -> left           The node is joined, and no quorum disk could take a stop mark.
//   marking_disk -> left       The mark is written, or the time for that is over.
#pragma once

#include "clusterd/core/node/node_view.hpp"

namespace clusterd {

class CleanLeave {
public:
    CleanLeave(NodeView const& node, Membership& membership) : node_(node), membership_(membership) {}

    bool requested() const { return state_ != State::staying; }
    bool has_released_permit() const { return released_at_ != long_ago; }
    // The node is leaving, and still waits for the peer to take the groups that it can run.
    bool peer_takes_groups() const { return requested() && node_.peer_can_take_groups() && may_wait(); }
    Instant next_wakeup() const;

    void request(Effects& out);
    // Call this in every round of a step. `moves_in_progress` says that the timeline of some move is still open.
    void advance(bool moves_in_progress, Effects& out);

    void note_peer_can_store() { peer_has_tested_ = testing_since_ != long_ago; }

    // The part of the node that stays. The second function returns true once for each successful test.
    void test_disk_for_peer(Effects& out);
    bool has_tested_disk_for_peer();

    BrokenInvariant broken_invariant() const {
        CLUSTERD_INVARIANT(requested() == (requested_at_ != long_ago));
        CLUSTERD_INVARIANT(state_ == State::left || has_released_permit() == (state_ == State::marking_disk));
        CLUSTERD_INVARIANT(requested() || returning_vote_since_ == long_ago);
        return nullptr;
    }

private:
    enum class State : std::uint8_t { staying, draining, marking_disk, left };

    void begin_marking_disk(Effects& out);
    void finish(Effects& out);

    bool may_wait() const;
    bool groups_remain() const;
    bool waits_for_disk_tests(Effects& out);
    bool waits_to_return_vote(Votes const& votes);

    NodeView const& node_;
    Membership& membership_;

    State state_ = State::staying;
    Instant requested_at_ = long_ago;
    Instant testing_since_ = long_ago;
    bool peer_has_tested_ = false;
    bool testing_for_peer_ = false;
    Instant returning_vote_since_ = long_ago;
    Instant released_at_ = long_ago;
};

}  // namespace clusterd
