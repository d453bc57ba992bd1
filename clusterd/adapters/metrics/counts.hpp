// What is counted and timed while a node runs, for its metrics. Plain values without a lock: the worker's loop writes them, and a copy is
// what becomes text elsewhere (text.hpp), so that nobody who reads metrics can hold up a heartbeat.
#pragma once

#include "clusterd/core/model/events.hpp"

#include <array>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace clusterd::metrics {

// Cumulative since the worker's start, as Prometheus wants it.
class Histogram {
public:
    // `bounds`: rising, in seconds; they outlive it.
    explicit Histogram(std::span<double const> bounds) : bounds_(bounds), buckets_(bounds.size() + 1) {}
    void add(Duration took);

    std::span<double const> bounds() const { return bounds_; }
    std::vector<std::uint64_t> const& buckets() const { return buckets_; }  // one more than bounds: what is above all of them
    double sum() const { return sum_; }

private:
    std::span<double const> bounds_;
    std::vector<std::uint64_t> buckets_;
    double sum_ = 0;
};

inline constexpr std::array short_times{0.0001, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0};
inline constexpr std::array check_times{0.001, 0.005, 0.025, 0.1, 0.5, 1.0, 5.0, 30.0};
inline constexpr std::array failover_times{0.1, 0.25, 0.5, 1.0, 1.5, 2.5, 5.0, 10.0, 30.0, 60.0, 300.0};

struct Counts {
    struct Check {
        std::string type;
        Histogram took{check_times};
        std::array<std::uint64_t, 5> results{};  // by Health
    };

    void recorded(EventKind kind) { ++events[kind]; }  // of this node's own events
    void recorded(FailoverRecord const& failover);     // likewise
    // Of this group, as this node measured it.
    void without_answer(std::string const& group, Duration time) { client_gaps.try_emplace(group, failover_times).first->second.add(time); }
    // How much later than `interval` after the one before it a heartbeat came. What was silent for longer than `lost` was a link that is back.
    void heartbeat(std::size_t link, Duration since_last, Duration interval, Duration lost);
    void check(Spec const& spec, event::HealthResult const& result);
    // Counts a renewal that comes in the permit's last quarter.
    void permit_set(Instant now, Instant end, Duration length) {
        if (end > permit_end && permit_end > now && permit_end - now < length / 4) ++late_renewals;
        permit_end = end;
    }
    // What the configuration doesn't have any more.
    void forget_all_but(Spec const& spec);

    std::map<EventKind, std::uint64_t> events;
    std::map<std::string, Histogram> failovers;                                 // by group
    std::map<std::pair<std::string, std::string>, Histogram> failover_phases;  // by group and phase
    std::map<std::string, Histogram> client_gaps;                               // by group
    std::map<std::pair<std::string, int>, Check> checks;                       // by resource and its place there
    std::vector<Histogram> heartbeats;                                         // by link
    Histogram scheduling{short_times};
    Histogram disk_cycles{short_times};
    Instant permit_end = long_ago;
    std::uint64_t late_renewals = 0;
    std::size_t peer_connections = 0;
    std::uint64_t alerts_sent = 0, alert_tries_failed = 0, alerts_lost = 0;
};

}  // namespace clusterd::metrics
