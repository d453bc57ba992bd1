// The process that has the machine's watchdog device: it opens, feeds and disarms it on the guard's orders. Some devices answer late: one behind IPMI asks
// the machine's management controller, which can take seconds, and the guard, which stops everything at the permit's end, waits for nothing.
// Started by watchdog_device.cpp.
//
// It says once what has become of the device (Armed), then answers each order when it is done. Without the guard it ends and leaves the device ticking: what
// runs on must be stopped by somebody. It can't be killed while its driver waits.
#pragma once

#include "clusterd/programs/guard/util.hpp"

namespace clusterd::guard {

inline constexpr char feeder_name[] = "clusterd-feeder";  // its comm
inline constexpr std::int64_t disarm_order = 0;  // any other: feed it; the boot time of the order, ns

struct Armed {
    std::int32_t seconds = 0;  // until it resets the machine; 0: it isn't armed, `why`
    std::int32_t stoppable = 1;       // 0: nowayout
    std::int32_t stops_at_close = 0;  // it has no magic close, so the death of its feeder disarms it
    char identity[33] = {};
    Line why;
};

struct FeederStart {
    char const* path;
    int seconds;
    bool ticks;  // already, armed by a feeder before this one: that will let go of it, and it must be fed then
};
int start_feeder(FeederStart const& start);  // the guard's end of a SOCK_SEQPACKET pair, or -1

}  // namespace clusterd::guard
