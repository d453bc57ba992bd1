// Tells by the peer's clock that this node's own has stood still: a virtual machine that was paused, or moved to another host, can't know it by itself
// (protocol.md, "A machine that stands still"). Fed by membership with every heartbeat of the peer's proven incarnation.
//
// Each heartbeat says when it was sent, by the peer's clock, and what it had heard by then, by mine. So the peer's clock is ahead of mine by `sent - now` at
// least, however late the packet is, and by `sent - echoed` at most. Once the least is more than the most was, mine has stood still by the difference:
// whatever the network does, it is never said to have stood still for longer than it did.
#pragma once

#include "clusterd/core/model/time.hpp"

namespace clusterd {

class PeerClock {
public:
    void forget() { known_ = false; }  // another process, maybe after a boot: another clock

    struct Heard {
        Instant now, last_sent;  // by my clock: when it came, and what I had sent last by then
        Instant sent, echoed;    // by the peer's, and by mine; long_ago: it echoes nothing
    };
    // What the rates of the clocks may differ by, and a standstill of less than `tolerance`, isn't told.
    // How long my clock has stood still since what was known before; mostly 0.
    Duration stood_still(Heard const& h, Duration tolerance, int rho_permille) {
        Duration const drift = known_ ? (h.now - at_) * rho_permille / 1000 : Duration{0};
        Duration const least = h.sent - h.now;
        Duration lost{0};
        if (known_ && least > ahead_ + drift + tolerance) {
            lost = least - ahead_ - drift;
            ahead_ = least;  // more may show: what was held up meanwhile comes in the order in which it was sent
            at_ = h.now;
            asleep_ = h.last_sent;
            awake_ = false;
        } else if (known_ && !awake_ && least > ahead_ + drift) {  // the rest of it, however little (tests/traces/seeds/26)
            lost = least - ahead_ - drift;
            ahead_ = least;
            at_ = h.now;
        }
        if (h.echoed <= asleep_) return lost;
        Duration const most = h.sent - h.echoed;
        if (!known_ || !awake_ || most < ahead_ + drift) {
            ahead_ = most;
            at_ = h.now;
            known_ = awake_ = true;
        }
        return lost;
    }
    // What was sent up to then is older than my clock says.
    Instant asleep() const { return asleep_; }

private:
    Duration ahead_{0};  // the peer's clock is ahead of mine by at most so much; not awake_: was, before it stood still, and then by what has shown since
    Instant at_;
    Instant asleep_ = long_ago;
    bool known_ = false, awake_ = true;
};

}  // namespace clusterd
