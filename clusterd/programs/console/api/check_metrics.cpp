#include "clusterd/programs/console/api/check_metrics.hpp"

#include "clusterd/core/model/text.hpp"

#include <charconv>
#include <cmath>

namespace clusterd::console {
namespace {

// The values of these labels are names, which never need an escape.
std::string label_of(std::string_view line, std::string const& label) {
    for (char const before : {'{', ','}) {
        std::string const start = before + label + "=\"";
        std::size_t const at = line.find(start);
        if (at == std::string_view::npos) continue;
        line.remove_prefix(at + start.size());
        return std::string(line.substr(0, line.find('"')));
    }
    return {};
}

}  // namespace

CheckMetrics parse_check_metrics(std::string_view text) {
    CheckMetrics metrics;
    while (!text.empty()) {
        std::string_view const line = pop_line(text);
        std::string_view const name = line.substr(0, line.find('{'));
        bool const is_sum = name == "clusterd_check_seconds_sum";
        bool const is_count = name == "clusterd_check_seconds_count";
        if (!is_sum && !is_count && name != "clusterd_check_results_total") continue;
        double value = 0;
        std::string_view const number = line.substr(line.rfind(' ') + 1);
        std::from_chars(number.data(), number.data() + number.size(), value);
        if (!std::isfinite(value) || value < 0 || value > 1e15) continue;
        CheckTotals& totals = metrics[{label_of(line, "resource"), label_of(line, "check")}];
        (is_sum ? totals.seconds : is_count ? totals.runs : totals.results[label_of(line, "result")]) = value;
    }
    return metrics;
}

CheckReading RecentChecks::read(CheckMetrics::key_type const& check, CheckTotals const& totals,
                                std::chrono::steady_clock::time_point now) {
    std::lock_guard const lock(mutex_);
    std::erase_if(seen_, [now](auto const& entry) { return now - entry.second.time > std::chrono::seconds(10); });
    Seen& seen = seen_[check];
    if (totals.runs < seen.totals.runs) seen = {};  // The worker has restarted.
    if (double const runs = totals.runs - seen.totals.runs; runs >= 1) {
        seen.reading = {{}, 1000 * (totals.seconds - seen.totals.seconds) / runs};
        int kinds = 0;
        for (char const* const result : {"ok", "degraded", "unknown", "failed"}) {
            auto const found = totals.results.find(result);
            if (found == totals.results.end() || found->second <= seen.totals.results[result]) continue;
            seen.reading.result = result;
            ++kinds;
        }
        // A failure among all runs since the start may be days old.
        if (seen.totals.runs < 1 && kinds > 1) seen.reading.result.clear();
    }
    seen.totals = totals;
    seen.time = now;
    return seen.reading;
}

}  // namespace clusterd::console
