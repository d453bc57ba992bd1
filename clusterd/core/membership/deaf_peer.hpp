// Detects a peer whose heartbeats arrive although it receives none from this node (protocol.md, "Links that work one way").
#pragma once

#include "clusterd/core/model/heartbeat.hpp"
#include "clusterd/core/model/spec.hpp"

namespace clusterd {

// The movable groups that a node runs or is about to start, with one bit for each of the first 64 in the configuration.
using Claims = std::uint64_t;

// Claims travel in the addressee of an empty offer.
inline Offer offer_with_claims(Claims claims) {
    return {.term = 0, .to = claims};
}
inline Claims claims_of(Heartbeat const& heartbeat) {
    return heartbeat.offer.term == 0 ? heartbeat.offer.to : 0;
}

class DeafPeer {
public:
    // This also takes the heartbeats of an incarnation that has not proved itself, because a deaf one never can.
    void hear(Now now, Heartbeat const& heartbeat, Timing const& timing);
    // The peer's newest heartbeat if the peer is deaf, or null.
    Heartbeat const* heartbeat(Now now, Timing const& timing) const;

private:
    Heartbeat last_;
    Instant heard_at_ = long_ago;
    // The first heartbeat of an unbroken series that all echo the same, by this node's clock and by the peer's.
    Instant first_heard_ = long_ago, first_sent_ = long_ago;
};

}  // namespace clusterd
