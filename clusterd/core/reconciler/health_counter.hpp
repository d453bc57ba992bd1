// Counts the results of one resource's health checks, and decides when they amount to a failure.
#pragma once

#include "clusterd/core/model/invariant.hpp"
#include "clusterd/core/model/report.hpp"
#include "clusterd/core/reconciler/recovery.hpp"

#include <vector>

namespace clusterd {

class HealthCounter {
public:
    struct Check {
        Health result = Health::none;
        int failed_in_row = 0;
        int unknown_in_row = 0;
        StartPeriod start_period;
        Activity activity = Activity::unknown;
        Instant failing_since = forever;  // When the first of the failed runs began.
    };
    enum class Verdict : std::uint8_t { tolerated, start_period_ran_out, failed_too_often, unknown_too_often };

    static bool passes(Health result) { return result == Health::ok || result == Health::degraded; }

    // The resource has a new list of checks, which start without a history.
    void configure(std::size_t count);
    // Returns whether this is a change, which the agents must then be told. A change clears the results.
    [[nodiscard]] bool set_running(bool running);
    void begin_start_periods(Instant now, std::vector<HealthSpec> const& specs);
    // `cut_off` means that the check cannot reach the resource, so that a bad result does not count.
    void record(Instant now, std::size_t index, Health result, bool cut_off);
    void note_activity(std::size_t index, Health result, Activity activity, Instant began);
    // Returns whether the previous start period of this check ran out too.
    [[nodiscard]] bool note_start_period_ran_out(std::size_t index) { return checks_[index].start_period.ran_out_again(); }
    void note_caused_restart(std::size_t index) { checks_[index].start_period.caused_restart(); }

    [[nodiscard]] bool running() const { return running_; }
    [[nodiscard]] std::vector<Check> const& checks() const { return checks_; }
    [[nodiscard]] Verdict verdict(std::size_t index, HealthSpec const& spec) const;
    // What the server does while a check has not passed since its start. It is `unknown` once all have passed.
    [[nodiscard]] Activity start_activity() const;
    // The worst of the latest results, or `none` if there are none.
    [[nodiscard]] Health worst() const;
    [[nodiscard]] bool has_no_complaint() const { return worst() == Health::ok || worst() == Health::none; }
    // Every check passes, apart from those that cannot be run and may stay so.
    [[nodiscard]] bool confirms_start(std::vector<HealthSpec> const& specs) const;

    [[nodiscard]] BrokenInvariant broken_invariant() const;

private:
    std::vector<Check> checks_;  // In the order of ResourceSpec::health.
    bool running_ = false;
};

}  // namespace clusterd
