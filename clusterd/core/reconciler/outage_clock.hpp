// Adds up the time in which one resource was down, and counts its crashes, within outage_window.
#pragma once

#include "clusterd/core/model/outage.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace clusterd {

class OutageClock {
public:
    void run(Instant now, bool is_down) {
        if (!is_down && is_running()) add(running_since_, now);
        running_since_ = is_down ? std::min(running_since_, now) : forever;
        std::erase_if(spans_, [now](Span const& span) { return span.end <= now - outage_window; });
        std::erase_if(crashes_, [now](Instant crash) { return crash <= now - outage_window; });
    }

    // For an outage that is only known afterwards. No moment counts twice.
    void add(Instant begin, Instant end) {
        for (; !spans_.empty() && spans_.back().end >= begin; spans_.pop_back()) begin = std::min(begin, spans_.back().begin);
        if (begin < end) spans_.push_back({.begin = begin, .end = end});
    }

    void count_crash(Instant now) { crashes_.push_back(now); }

    [[nodiscard]] bool is_running() const { return running_since_ != forever; }
    [[nodiscard]] int crashes() const { return static_cast<int>(crashes_.size()); }
    [[nodiscard]] Instant next_expiry() const { return crashes_.empty() ? forever : crashes_.front() + outage_window; }

    [[nodiscard]] Duration total(Instant now, Instant since = long_ago) const {
        Instant const first = std::max(since, now - outage_window), last = std::min(running_since_, now);
        Duration sum = now - std::max(last, first);
        for (Span const& span : spans_) sum += std::max(std::min(span.end, last) - std::max(span.begin, first), Duration{0});
        return sum;
    }

private:
    struct Span {
        Instant begin, end;
    };

    std::vector<Span> spans_;  // In order, and disjoint.
    std::vector<Instant> crashes_;
    Instant running_since_ = forever;
};

// What the reconciler keeps about one resource's outages. See reconciler_outages.cpp.
struct Outage {
    OutageClock clock = {};
    bool follows_failure = false;  // The resource has not been online since it failed.
    bool has_hung = false;         // Its next stop gets little time.
    bool makes_progress = false;   // Of a restart by systemd.
    bool names_lack_of_space = false;
    bool follows_upgrade = false;
    bool asks_for_failover = false;
    bool has_cut_start = false;     // The limit has ended a start since the resource has last served.
    bool follows_failover = false;  // The failure of any resource has brought the group to this node.
    bool has_recovered = false;     // One run on this node has served, and has lasted for a minute.
    Instant failed_at = long_ago;
    Instant group_down_since = forever;  // Since then no service of the group has served. It is kept only after a failover.
    Instant start_began = forever;       // Of the start that is in progress.
    Instant start_limit = forever;       // A start that follows a failure fails then, unless it works.
    Instant broken_since = forever;      // The first failed restart after the resource has last served.
    Instant served_until = long_ago;     // The end of the last run that has served.
    Instant crash_asks_until = long_ago;
    Instant next_look = forever;
    Instant restart_announced_at = long_ago;
    Instant logged_at = long_ago;  // The last request for a failover that has caused an event.
    std::string last_failure = {};
    Stay stay = Stay::none;
    std::int64_t stays_until_wall_ms = 0;
};

}  // namespace clusterd
