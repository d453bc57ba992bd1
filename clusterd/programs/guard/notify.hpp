// Tells systemd how the service is doing (sd_notify's protocol, by hand). Without $NOTIFY_SOCKET nothing happens. Never waits.
#pragma once

#include <cstdint>

namespace clusterd::guard {

bool notify(char const* lines);  // false: systemd's socket is full, and it wasn't told
// The interval of WatchdogSec= in ns; 0 = systemd watches no one, or not us.
std::int64_t watchdog_interval();

}  // namespace clusterd::guard
