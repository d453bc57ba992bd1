// Counts the stops and probes of one resource that did not succeed, and paces the next attempt.
#pragma once

#include "clusterd/core/model/time.hpp"

#include <algorithm>

namespace clusterd {

class Attempts {
public:
    void hold_until(Instant at) { not_before_ = at; }
    [[nodiscard]] Instant not_before() const { return not_before_; }

    // A failed stop is followed by a kill at once. Further kills wait longer each time.
    void stop_failed(Instant now) {
        ++failed_stops_;
        Duration const pause = std::min<Duration>(std::chrono::seconds(failed_stops_), longest_kill_interval);
        not_before_ = unstoppable() ? now + pause : now;
    }
    void forget_failed_stops() { failed_stops_ = 0; }
    [[nodiscard]] bool needs_kill() const { return failed_stops_ > 0; }
    // A kill has failed too, so nothing proves that the resource has stopped.
    [[nodiscard]] bool unstoppable() const { return failed_stops_ > 1; }

    // Returns true if so many probes in a row were inconclusive that the resource counts as failed.
    [[nodiscard]] bool count_probe(bool conclusive) {
        inconclusive_probes_ = conclusive ? 0 : (inconclusive_probes_ + 1) % probe_limit;
        return !conclusive && inconclusive_probes_ == 0;
    }

private:
    static constexpr int probe_limit = 5;
    static constexpr Duration longest_kill_interval = std::chrono::seconds(30);

    Instant not_before_ = long_ago;
    int failed_stops_ = 0;  // In a row: first a stop, then kills.
    int inconclusive_probes_ = 0;
};

}  // namespace clusterd
