// Tells a disk that barely works from one that is busy. Load makes requests wait too, but the disk then completes many of them, or
// large ones. This class has no side effects.
#pragma once

#include "clusterd/features/data/job/stall_meter.hpp"

namespace clusterd {

class CrawlMeter {
public:
    // Call it every second.
    void sample(Instant now, DiskCounters const& counters) {
        bool const has_completed = counters.has_written_since(last_) || counters.has_read_since(last_);
        if (has_completed || counters.pending() > 0) active_ = now;
        bool const was_idle_or_paused = std::min(active_, sampled_) <= now - StallMeter::stall_after;
        if (has_completed || was_idle_or_paused) {
            since_ = was_idle_or_paused || works_well(counters, now - completed_) ? forever : std::min(since_, now);
            completed_ = now;
        }
        last_ = counters;
        sampled_ = now;
    }

    [[nodiscard]] Instant since() const { return since_; }
    [[nodiscard]] bool is_crawling() const { return since_ <= sampled_ - crawl_after; }

private:
    static constexpr Duration crawl_after = std::chrono::seconds(20);
    static constexpr std::uint64_t slow_request_ms = 500, busy_requests_a_second = 10, busy_sectors_a_second = 2048;

    [[nodiscard]] bool works_well(DiskCounters const& counters, Duration period) const {
        std::uint64_t const counted = counters.reads + counters.writes - last_.reads - last_.writes;
        std::uint64_t const only_submitted = std::min(counted, std::max(counters.pending(), last_.pending()) - last_.pending());
        std::uint64_t const took_ms = counters.read_ms + counters.write_ms - last_.read_ms - last_.write_ms;
        auto const period_ms = static_cast<std::uint64_t>(to_ms(period));
        return took_ms < slow_request_ms * std::max<std::uint64_t>(counted - only_submitted, 1) ||
               counted * 1000 >= busy_requests_a_second * period_ms ||
               (counters.sectors - last_.sectors) * 1000 >= busy_sectors_a_second * period_ms;
    }

    DiskCounters last_;
    Instant sampled_ = long_ago, active_ = long_ago, completed_ = long_ago, since_ = forever;
};

}  // namespace clusterd
