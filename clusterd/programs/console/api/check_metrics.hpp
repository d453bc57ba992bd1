// Reads the counters of the health checks from the daemon's metrics, which have at most 16 MiB.
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace clusterd::console {

// Totals on one node since its worker started.
struct CheckTotals {
    double runs = 0;
    double seconds = 0;
    std::map<std::string, double> results;
};

// The key is the resource's name and the check's position within the resource, counted from "1".
using CheckMetrics = std::map<std::pair<std::string, std::string>, CheckTotals>;

CheckMetrics parse_check_metrics(std::string_view text);

struct CheckReading {
    std::string result;  // The worst result of the runs. It is empty if it is not known.
    std::optional<double> latency_ms;
};

// Turns totals into current values, by comparing each check's totals with those of the previous request. Thread-safe.
class RecentChecks {
public:
    // Without a recent request to compare with, the reading covers all runs since the worker started.
    CheckReading read(CheckMetrics::key_type const& check, CheckTotals const& totals, std::chrono::steady_clock::time_point now);

private:
    struct Seen {
        CheckTotals totals;
        CheckReading reading;
        std::chrono::steady_clock::time_point time;
    };

    std::mutex mutex_;
    std::map<CheckMetrics::key_type, Seen> seen_;
};

}  // namespace clusterd::console
