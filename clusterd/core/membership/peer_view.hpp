// What this node knows about its peer from heartbeats: which incarnation it is, what it last reported, and what it has echoed
// (protocol.md, "Whose heartbeat it is").
#pragma once

#include "clusterd/core/membership/peer_clock.hpp"
#include "clusterd/core/model/heartbeat.hpp"
#include "clusterd/core/model/invariant.hpp"
#include "clusterd/core/model/resume.hpp"

#include <algorithm>

namespace clusterd {

class PeerView {
public:
    // The incarnation that has proved itself by echoing this node's, or 0.
    Incarnation incarnation() const { return incarnation_; }
    Heartbeat const& last() const { return last_; }     // The newest heartbeat of that incarnation.
    Echo const& greeting() const { return greeting_; }  // The newest heartbeat of an incarnation that has not proved itself.
    Instant heard_at() const { return heard_at_; }
    bool heard_within(Now now, Duration limit) const { return heard_at_ > long_ago && now.mono - heard_at_ < limit; }

    // The newest send time of this node that any incarnation of the peer has echoed. Another incarnation takes over only with a
    // newer one, because a dead process cannot have received that, however late its packets arrive.
    Instant last_echo() const { return last_echo_; }
    bool echoed_within(Now now, Duration limit) const { return now.mono - last_echo_ < limit; }
    Instant echoed_since() const { return echoed_since_; }  // Echoes have arrived since then without a gap of `suspect`.

    PeerClock& clock() { return clock_; }
    PeerClock const& clock() const { return clock_; }

    void restore(ResumeState const& resume) {
        incarnation_ = resume.peer_incarnation;
        last_.incarnation = resume.peer_incarnation;
        last_.sent = resume.peer_sent;
    }

    void greet(Heartbeat const& heartbeat) {
        if (greeting_.incarnation != heartbeat.incarnation || heartbeat.sent > greeting_.sent)
            greeting_ = {heartbeat.incarnation, heartbeat.sent};
    }

    void meet(Incarnation proven) {
        incarnation_ = proven;
        last_ = {};
        last_.sent = long_ago;
        clock_.forget();
    }

    // Takes a heartbeat of the proven incarnation. Returns false if a newer one has overtaken it.
    bool receive(Now now, Heartbeat const& heartbeat) {
        bool const newer = heartbeat.sent > last_.sent;
        if (newer) last_ = heartbeat;
        heard_at_ = now.mono;
        return newer;
    }

    void note_echo(Now now, Instant echoed, Duration suspect) {
        if (!echoed_within(now, suspect)) echoed_since_ = now.mono;
        if (echoed <= now.mono) last_echo_ = std::max(last_echo_, echoed);
    }

    BrokenInvariant broken_invariant() const {
        CLUSTERD_INVARIANT(last_.incarnation == incarnation_);
        CLUSTERD_INVARIANT(incarnation_ != 0 || heard_at_ == long_ago);
        CLUSTERD_INVARIANT(last_echo_ <= heard_at_ && echoed_since_ <= heard_at_);
        return nullptr;
    }

private:
    Incarnation incarnation_ = 0;
    Heartbeat last_;
    Echo greeting_;
    Instant heard_at_ = long_ago;
    Instant last_echo_ = long_ago;
    Instant echoed_since_ = long_ago;
    PeerClock clock_;
};

}  // namespace clusterd
