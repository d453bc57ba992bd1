// Lets an idle pair skip every second heartbeat, and hurries after a miss (protocol.md, "The pace of heartbeats").
// It changes only when a node sends and when it suspects its peer. No rule of safety depends on either.
#pragma once

#include "clusterd/core/membership/cue.hpp"
#include "clusterd/core/model/spec.hpp"

#include <optional>

namespace clusterd {

// Whether rests cost this pair nothing. `timing` is the timing in force.
bool allows_rests(Spec const& spec, Timing const& timing);

class HeartbeatPace {
public:
    // The peer must learn of a change in these within one heartbeat interval.
    struct News {
        Term joined_in = 0;  // 0 unless the node is joined.
        DecisionId newest = {};
        Fitness fitness = {};
        std::uint32_t networks = 0;
        bool disk_fresh = false, disk_ok = false;
        bool may_rest = false;
        bool operator==(News const&) const = default;
    };

    explicit HeartbeatPace(NodeIndex self) : calls_first_(self == NodeIndex::a) {}

    // These return true if a rest must be cut short.
    bool observe(Instant now, News const& news);
    bool start_anew(Instant now);

    // Takes the peer's newest grant. If that completes an exchange, returns the time of the next heartbeat.
    std::optional<Instant> hear(Instant now, Heartbeat const& grant, Timing const& timing);
    bool owes_heartbeat() const { return owed_ != Cue::Turn::none; }
    Cue send(Instant now, Timing const& timing);
    bool awaits_reply() const { return awaits_reply_; }

    // When the heartbeat was due that the last exchange has replaced, or long_ago. The peer's silence counts from then.
    Instant skipped() const { return skipped_; }
    bool has_rested(Instant now, Timing const& timing) const { return now < skipped_ + timing.suspect; }

private:
    void disturb(Instant now) { calm_since_ = now; }
    bool is_willing(Instant now, Timing const& timing) const;
    Instant complete_exchange(Instant now, Instant echoed, Timing const& timing);

    bool calls_first_;
    News news_;
    Instant calm_since_ = long_ago;
    Instant skipped_ = long_ago;
    Instant peer_sent_ = long_ago;
    Cue::Turn owed_ = Cue::Turn::none;
    bool peer_willing_ = false, awaits_reply_ = false;
};

}  // namespace clusterd
