// Whether the peer disappeared without notice while it was joined. Such a loss may call for fencing, and counts towards flapping.
#pragma once

#include "clusterd/core/node/node_view.hpp"

namespace clusterd {

class PeerLoss {
public:
    // The peer was lost, and nobody has confirmed since that it is off.
    bool unfenced() const { return state_ == State::lost && !fenced_; }
    // The term in which this node was first alone after the last loss.
    Term term() const { return term_; }

    void note_fenced() { fenced_ = true; }

    void observe(NodeView const& node) {
        if (node.joined()) {
            state_ = State::joined;
            fenced_ = false;
        }
        if (node.membership.role() != Role::alone || state_ != State::joined) return;
        bool const left_cleanly = node.peer_report && node.peer_report->leaving;
        // The peer may be unable to join, or the links may work in one direction only.
        bool const still_there = node.membership.peer_last_heard() > node.membership.seeking_since();
        state_ = left_cleanly || still_there ? State::absent : State::lost;
        if (state_ == State::lost) term_ = node.membership.term();
    }

private:
    enum class State : std::uint8_t {
        absent,  // It was never joined with this process, or it parted without being lost.
        joined,  // It is joined, or was joined until this node began to seek.
        lost,
    };

    State state_ = State::absent;
    bool fenced_ = false;
    Term term_ = 0;
};

}  // namespace clusterd
