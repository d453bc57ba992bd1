// How early the gates close before the end of a permit, and how often they are renewed.
//
// The kernel times set elements in timer ticks. An element can expire up to two ticks early, because the present time and the
// timeout are both rounded down. It expires late only if a tick is late, or if the batch took long to reach the kernel.
#pragma once

#include "clusterd/core/model/time.hpp"

#include <algorithm>
#include <cstdint>
#include <ctime>

namespace clusterd::gate {

inline constexpr Duration longest_tick = std::chrono::milliseconds(10);

inline Duration kernel_tick() {
    static Duration const tick = [] {
        timespec resolution{};
        return clock_getres(CLOCK_MONOTONIC_COARSE, &resolution) == 0 ? Duration{resolution.tv_nsec} : longest_tick;
    }();
    return tick;
}

// Before Linux 6.12, a timeout of less than one tick is rounded down to zero, and the element then never expires.
inline bool kernel_can_time(std::int64_t timeout_ms, Duration tick = kernel_tick()) {
    return timeout_ms > 0 && timeout_ms >= std::chrono::ceil<std::chrono::milliseconds>(tick).count();
}

struct Pace {
    Duration margin;       // An element's timeout ends this long before the permit.
    Duration renew_every;  // If possible, half a permit is still left on an element when the element is renewed.
    bool stays_open;       // False if the ticks are so long that an element may expire between two renewals.
};

inline Pace pace_for(Duration permit, Duration tick) {
    using std::chrono::milliseconds;
    Duration const margin = std::clamp<Duration>(std::max(permit / 20, tick * 3 / 2), milliseconds(3), milliseconds(15));
    Duration const spare = permit / 2 - margin - 2 * tick;
    return {.margin = margin, .renew_every = std::clamp(spare, permit / 16, permit / 4), .stays_open = spare >= Duration{0}};
}

}  // namespace clusterd::gate
