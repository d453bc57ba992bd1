// Turns an instant into the timeout of set elements, so that the elements never outlast the instant.
#pragma once

#include "clusterd/adapters/gate/pace.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <algorithm>
#include <cstdint>
#include <thread>

namespace clusterd::gate {

inline constexpr std::uint64_t longest_timeout_ms = 24ULL * 3600 * 1000;
inline constexpr int tries_in_time = 5;

// Calls `send(open, timeout_ms)`, and returns the end that the kernel was told, or long_ago if the elements were removed.
// A delay between reading the clock and the kernel's commit would extend the elements' life. The batch is then repeated with a
// timeout that is shorter by twice the delay. If the delays keep growing, the elements are removed until the next renewal.
template <class End, class Send>
Instant tell_in_time(End end, Duration margin, Send send) {
    Duration const slow_batch = margin / 3;  // The rest of the margin is for a late timer tick.
    Duration allowed{0};
    for (int attempt = 1;; ++attempt) {
        Instant const before = boot_now(), until = end();
        std::int64_t const left_ms = until <= before || attempt > tries_in_time ? 0 : to_ms(until - before - margin - allowed);
        bool const open = kernel_can_time(left_ms);
        bool const sent = send(open, std::min<std::uint64_t>(open ? static_cast<std::uint64_t>(left_ms) : 0, longest_timeout_ms));
        Duration const took = boot_now() - before;
        if (!open || !sent || took < allowed + slow_batch) return open ? until : long_ago;
        allowed = 2 * took;
        std::this_thread::sleep_for(std::chrono::milliseconds(1));  // a real-time thread that never sleeps is ended
    }
}

}  // namespace clusterd::gate
