// Tests set CLUSTERD_SHORT_TIMERS, so that they need not wait a minute for a background check. Permits and timeouts never use this.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdlib>

namespace clusterd {

// Returns `usual`. With the setting, it returns a quarter of that, but shortens no pause to less than five seconds.
inline std::chrono::nanoseconds background_pause(std::chrono::nanoseconds usual) {
    static bool const is_short = std::getenv("CLUSTERD_SHORT_TIMERS") != nullptr;
    return is_short ? std::clamp<std::chrono::nanoseconds>(std::chrono::seconds(5), usual / 4, usual) : usual;
}

}  // namespace clusterd
