// See deaf_peer.hpp.
#include "clusterd/core/membership/deaf_peer.hpp"

namespace clusterd {

void DeafPeer::hear(Now now, Heartbeat const& heartbeat, Timing const& timing) {
    bool const same_process = heartbeat.incarnation == last_.incarnation;
    if (same_process && heartbeat.sent <= last_.sent) return;
    bool const unbroken = heard_at_ > now.mono - timing.suspect || this->heartbeat(now, timing) != nullptr;
    if (!same_process || !unbroken || heartbeat.echo != last_.echo || heartbeat.greeting != last_.greeting) {
        first_heard_ = now.mono;
        first_sent_ = heartbeat.sent;
    }
    last_ = heartbeat;
    heard_at_ = now.mono;
}

// The first heartbeats after a partition echo nothing new in either direction, and must not make both nodes give way.
Heartbeat const* DeafPeer::heartbeat(Now now, Timing const& timing) const {
    if (heard_at_ <= now.mono - timing.permit_with_drift()) return nullptr;
    bool const lasting = heard_at_ - first_heard_ >= timing.suspect && last_.sent - first_sent_ >= timing.suspect;
    return lasting ? &last_ : nullptr;
}

}  // namespace clusterd
