// What a synchronous standby costs the owner's writers, for mirrors and databases alike (docs/internals/storage-faults.md).
//
// A wait is a time in which a write is pending and none is completed. Short ones do not count, so a standby that only has less
// throughput, or a slower kind of disk, costs nothing here.
#pragma once

#include "clusterd/core/model/time.hpp"

#include <algorithm>
#include <deque>

namespace clusterd {

class StandbyCost {
public:
    static constexpr Duration shortest_wait = std::chrono::milliseconds(500);
    static constexpr Duration window = std::chrono::seconds(25), most_waiting = std::chrono::seconds(10);
    static constexpr int times_slower = 4;

    // `waited` is the age of the present wait, or zero. Call it several times a second while a write is pending.
    void sample(Instant now, Duration waited, bool own_disk_is_busy = false) {
        while (!waits_.empty() && waits_.front().end < now - window) waits_.pop_front();
        if (waited < shortest_wait && !own_disk_is_busy) return;
        Duration const uncounted = waits_.empty() ? waited : std::min(waited, now - waits_.back().end);
        waits_.push_back({now, uncounted, own_disk_is_busy});
    }

    // Within the window.
    [[nodiscard]] Duration waiting_for_standby() const { return total(false); }
    [[nodiscard]] bool is_standbys_fault() const { return total(false) > times_slower * total(true); }
    [[nodiscard]] bool is_too_high() const { return waiting_for_standby() >= most_waiting && is_standbys_fault(); }

private:
    struct Wait {
        Instant end;
        Duration length;
        bool is_own;
    };

    Duration total(bool own) const {
        Duration sum{};
        for (Wait const& wait : waits_) sum += wait.is_own == own ? wait.length : Duration{};
        return sum;
    }

    std::deque<Wait> waits_;
};

// Keeps a standby that was given up from rejoining at once. The pause grows if that happens again soon.
class RejoinPause {
public:
    void begin(Instant now) {
        length_ = until_ > now - memory ? std::min(length_ + step, 3 * step) : step;
        until_ = now + length_;
    }
    [[nodiscard]] bool lasts(Instant now) const { return now < until_; }

private:
    static constexpr Duration step = std::chrono::seconds(30), memory = std::chrono::minutes(2);

    Duration length_{};
    Instant until_ = long_ago;
};

}  // namespace clusterd
