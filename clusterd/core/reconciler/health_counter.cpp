#include "clusterd/core/reconciler/health_counter.hpp"

#include <algorithm>

namespace clusterd {

void HealthCounter::configure(std::size_t count) {
    checks_.assign(count, {});
    running_ = running_ && count != 0;
}

bool HealthCounter::set_running(bool running) {
    if (running_ == running || checks_.empty()) return false;
    running_ = running;
    for (Check& check : checks_) check = {.start_period = check.start_period};
    return true;
}

void HealthCounter::begin_start_periods(Instant now, std::vector<HealthSpec> const& specs) {
    for (std::size_t index = 0; index < checks_.size(); ++index) checks_[index].start_period.begin(now, specs[index]);
}

// An unknown result does not end a row of failures, and a failure does not end a row of unknown results. Only a pass does.
void HealthCounter::record(Instant now, std::size_t index, Health result, bool cut_off) {
    Check& check = checks_[index];
    if (passes(result)) check.start_period.passed(now);
    bool const starting = check.start_period.lasts(now);
    check.result = starting && result == Health::failed ? Health::degraded : result;
    if (passes(result) || starting || cut_off) {
        check.failed_in_row = 0;
        check.unknown_in_row = 0;
    } else if (result == Health::failed) {
        ++check.failed_in_row;
    } else if (result == Health::unknown) {
        ++check.unknown_in_row;
    }
}

void HealthCounter::note_activity(std::size_t index, Health result, Activity activity, Instant began) {
    Check& check = checks_[index];
    check.activity = passes(result) ? Activity::unknown : activity;
    if (passes(result) || began == forever || activity == Activity::works)
        check.failing_since = forever;
    else if (result == Health::failed)
        check.failing_since = std::min(check.failing_since, began);
}

Activity HealthCounter::start_activity() const {
    Activity found = Activity::unknown;
    for (Check const& check : checks_)
        if (check.start_period.never_passed() && check.activity != Activity::unknown && found != Activity::works)
            found = check.activity;
    return found;
}

HealthCounter::Verdict HealthCounter::verdict(std::size_t index, HealthSpec const& spec) const {
    Check const& check = checks_[index];
    bool const failed = check.failed_in_row >= spec.failures;
    bool const unknown = spec.unknown_failures > 0 && check.unknown_in_row >= spec.unknown_failures;
    if (!failed && !unknown) return Verdict::tolerated;
    if (check.start_period.never_passed()) return Verdict::start_period_ran_out;
    return failed ? Verdict::failed_too_often : Verdict::unknown_too_often;
}

Health HealthCounter::worst() const {
    for (Health const result : {Health::failed, Health::degraded, Health::unknown, Health::ok})
        if (std::ranges::find(checks_, result, &Check::result) != checks_.end()) return result;
    return Health::none;
}

bool HealthCounter::confirms_start(std::vector<HealthSpec> const& specs) const {
    return std::ranges::equal(checks_, specs, [](Check const& check, HealthSpec const& spec) {
        if (check.result == Health::unknown) return spec.unknown_failures == 0 && check.failed_in_row == 0;
        return passes(check.result) && !check.start_period.never_passed();
    });
}

BrokenInvariant HealthCounter::broken_invariant() const {
    CLUSTERD_INVARIANT(!running_ || !checks_.empty());
    for (Check const& check : checks_) {
        CLUSTERD_INVARIANT(running_ || check.result == Health::none);
        CLUSTERD_INVARIANT(check.failed_in_row + check.unknown_in_row == 0 || !passes(check.result));
    }
    return nullptr;
}

}  // namespace clusterd
