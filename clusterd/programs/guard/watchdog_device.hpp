// The machine's watchdog device: it resets the machine when the guard has it fed no more. The guard's last word, for when it is frozen or dead
// itself, or can't prove that what it was to stop has stopped (docs/internals/protocol.md, "Who enforces the end of a permit").
//
// Opened only if configured, on the worker's word, with the kernel's API (Documentation/watchdog/watchdog-api.rst). Fed while the permit
// holds, and without one while nothing of a resource is left to run; so it resets at most its time-out after the last moment in which that
// was so. A clean end disarms it (the magic close), and so does a configuration without it; a re-execution, as a guard that is killed, leaves it ticking for the next one.
// A process of its own has the device (watchdog_feeder.hpp): whatever that waits for, nothing here waits.
#pragma once

#include "clusterd/programs/guard/util.hpp"

namespace clusterd::guard {

struct WatchdogDevice {
    Path path;        // empty: none is wanted
    int wanted = 0;   // time-out, s
    int seconds = 0;  // the one it has; 0: it isn't armed (yet)
    int feeder = -1;
    std::int64_t ordered_at = 0;  // a feeding that isn't done yet
    std::int64_t feed_at = 0;
    bool stoppable = true;  // false: nowayout
    bool late = false;      // that one is, and it was told
    bool withheld = false;  // the last feeding that was due
    bool starved = false;   // and that before it: told
};

void arm_watchdog(char const* path, int seconds);  // idempotent; the worker hears by Message::watchdog_armed what has come of it
void disarm_watchdog(bool wait);                   // `wait`: until it is, for 5 s at most
void tend_watchdog(std::int64_t now);              // at every turn of the loop
std::int64_t next_feeding(std::int64_t never);     // when tend_watchdog() is due
void arm_recorded_watchdog();                      // one that a guard before this one left ticking, killed or re-executed, if there is one

}  // namespace clusterd::guard
