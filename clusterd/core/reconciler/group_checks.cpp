#include "clusterd/core/reconciler/group_checks.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

void GroupChecks::configure(GroupSpec const& group) {
    std::vector<Counter> const old_counters = std::exchange(counters_, {});
    std::vector<GroupCheckReport> const old_results = std::exchange(results_, {});
    for (GroupCheckSpec const& check : group.checks) {
        auto const old = std::ranges::find(old_counters, check, &Counter::spec);
        bool const is_new = old == old_counters.end();
        counters_.push_back(is_new ? Counter{.spec = check} : *old);
        results_.push_back(is_new ? GroupCheckReport{} : old_results[static_cast<std::size_t>(old - old_counters.begin())]);
    }
    start_hooks_take_ = Duration{0};
    for (HookSpec const& hook : group.hooks)
        if (hook.runs_on(HookEvent::start)) start_hooks_take_ += hook.timeout;
}

// As for a resource's check, only a pass ends a row of failures or of unknown results.
CheckState GroupChecks::count(Counter& counter, CheckState state, Health result) {
    constexpr int enough = 1'000'000;
    HealthSpec const& health = counter.spec.health;
    if (result == Health::ok || result == Health::degraded) {
        counter.failures = 0;
        counter.unknowns = 0;
        counter.passes = std::min(counter.passes + 1, enough);
        if (counter.must_rise && counter.passes < counter.spec.rise) return state;
        counter.must_rise = false;
        return CheckState::passing;
    }
    counter.passes = 0;
    int& row = result == Health::failed ? counter.failures : counter.unknowns;
    row = std::min(row + 1, enough);
    int const limit = result == Health::failed ? health.failures : health.unknown_failures;
    if (limit > 0 && row >= limit) {
        counter.must_rise = true;
        return CheckState::failing;
    }
    return row >= health.failures && state != CheckState::failing ? CheckState::unknown : state;
}

bool GroupChecks::record(Now now, std::size_t index, Health result, std::string const& message) {
    if (index >= results_.size() || result == Health::none) return false;
    GroupCheckReport& report = results_[index];
    CheckState const state = count(counters_[index], report.state, result);
    if (state == report.state) return false;
    report.state = state;
    report.settling = report.settling && state != CheckState::passing;
    report.since_wall_ms = now.wall_ms;
    report.message = state == CheckState::passing ? std::string() : message;
    return true;
}

void GroupChecks::observe(Instant now, Presence presence) {
    Presence const before = std::exchange(presence_, presence);
    bool const arrives = before == Presence::absent && presence != Presence::absent;
    if (arrives || before == Presence::arriving) arrived_ = now;
    for (std::size_t index = 0; index < results_.size(); ++index) {
        GroupCheckReport& report = results_[index];
        if (arrives) report.settling = report.state != CheckState::passing;
        if (now >= settles_at(index)) report.settling = false;
    }
}

// By then, the check has had `rise` runs here since the start hooks ended, and `failures` runs on the node that the group left.
Instant GroupChecks::settles_at(std::size_t index) const {
    if (assumed_ || presence_ == Presence::arriving || !results_[index].settling) return forever;
    GroupCheckSpec const& check = counters_[index].spec;
    int const runs = std::max(check.rise, check.health.failures) + 1;
    return arrived_ + start_hooks_take_ + check.health.start_period + runs * std::max(check.health.every, check.health.timeout);
}

Instant GroupChecks::next_wakeup() const {
    Instant next = forever;
    for (std::size_t index = 0; index < results_.size(); ++index) next = std::min(next, settles_at(index));
    return next;
}

void GroupChecks::assume(std::vector<GroupCheckReport> const& results) {
    assumed_ = true;
    if (results.size() == results_.size()) results_ = results;
}

}  // namespace clusterd
