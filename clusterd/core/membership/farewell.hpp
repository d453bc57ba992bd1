// What a machine does after clusterd was killed and everything has been stopped: it writes the stop mark, and then makes the peer
// look at the quorum disk at once. See "After clusterd was killed" in docs/internals/protocol.md.
//
// A farewell is an incarnation that abstains from its start. It never has a permit, and it stores nothing in the state directory.
#pragma once

#include "clusterd/core/membership/membership.hpp"

namespace clusterd {

// Returns the first resource whose end the clean-up cannot verify, or null.
ResourceSpec const* unverifiable_resource(Decision const& decision);

class Farewell {
public:
    struct Start {
        NodeIndex self = NodeIndex::a;
        Incarnation incarnation = 0;
        StoreId store = 0;
        Terms terms;
        DecisionPtr stored;                 // It must not be null.
        bool all_verified_stopped = false;  // The gate is closed, and no process, unit, mount or address is left.
    };
    enum class Progress : std::uint8_t {
        refused,    // Something may still run, or this node or the disk has no vote. Nothing was written or sent.
        marking,    // The disk has not confirmed the mark yet.
        marked,     // The mark is on the disk, and heartbeats are being sent.
        peer_knows  // The peer has accepted this incarnation, so it is no longer joined.
    };

    Farewell(Start const& start, Now now);

    // The effects are DiskRead, DiskCycle and SendHeartbeat.
    [[nodiscard]] Effects step(Now now, Event const& event);
    Progress progress() const { return progress_; }
    bool is_over(Now now) const {
        return progress_ == Progress::refused || progress_ == Progress::peer_knows || now.mono >= until_;
    }
    Instant next_wakeup() const { return next_tick_; }

private:
    void mark(Now now, Event const& event, Effects& out);
    void hear(Heartbeat const& heartbeat);

    Membership membership_;  // Its rules for the slot apply. It is never told of the peer.
    Timing timing_;
    Progress progress_ = Progress::refused;
    Heartbeat heartbeat_;  // The last one that was sent, or the first one to send.
    bool owes_heartbeat_ = true;
    Instant next_tick_;
    Instant until_;
};

}  // namespace clusterd
