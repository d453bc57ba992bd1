#include "resources/commands/unit_watch.hpp"

#include <utility>

namespace clusterd {
namespace {

bool is_hold_phase(UnitPhase phase) {
    return phase == UnitPhase::held || phase == UnitPhase::disabled;
}

bool is_broken_phase(UnitPhase phase) {
    return phase == UnitPhase::broken || phase == UnitPhase::broken_after_upgrade;
}

bool stays_up(UnitState const& state) {
    return state.runs() && state.job_type != "stop" && state.job_type != "restart";
}

// A worker that nobody checks has finished a run, and Restart= begins the next one.
bool is_resting_worker(UnitState const& state, UnitPolicy policy) {
    return state.restarts && !policy.is_checked && state.result == "success" && !state.ended() &&
           (state.own_restarts > 0 || !state.job);
}

WatchStep::Verdict verdict_on_unit(UnitPhase seen, UnitState const& state) {
    using enum WatchStep::Verdict;
    if (is_hold_phase(seen)) return held;
    if (is_broken_phase(seen)) return awaits_fix;
    if (seen == UnitPhase::restarting) return restarting;
    if (state.runs()) return runs;
    if (state.restarts && !state.ended()) return between_runs;
    return state.job ? runs : has_ended;
}

}  // namespace

UnitPhase phase_of_hold(UnitPolicy policy, UnitEvidence& evidence) {
    return policy.obeys && evidence.was_disabled_by_hand() ? UnitPhase::disabled : UnitPhase::held;
}

Intervention UnitWatch::intervention() const {
    switch (phase_) {
        case UnitPhase::restarting:
            return Intervention::restarting;
        case UnitPhase::held:
            return Intervention::stopped;
        case UnitPhase::disabled:
            return Intervention::disabled;
        case UnitPhase::broken:
            return Intervention::broken;
        case UnitPhase::broken_after_upgrade:
            return Intervention::broken_after_upgrade;
        default:
            return Intervention::none;
    }
}

void UnitWatch::enter(UnitPhase phase) {
    phase_ = phase;
    ++number_;
    warnings_.clear();
    started_ = 0;
    got_passed_on_stop_ = false;
}

// Both deal with a stray unit themselves.
void UnitWatch::probe_begins() {
    enter(UnitPhase::unwatched);
    if (next_stop_ == NextStop::of_stray) next_stop_ = NextStop::planned;
}

void UnitWatch::start_begins() {
    probe_begins();
}

void UnitWatch::stop_begins() {
    enter(UnitPhase::unwatched);
}

void UnitWatch::found_running(UnitState const& state, std::string warnings) {
    enter(UnitPhase::running);
    warnings_ = std::move(warnings);
    started_ = state.started;
    own_restarts_ = state.own_restarts;
}

void UnitWatch::found_held(UnitPhase hold) {
    enter(hold);
}

void UnitWatch::found_between_runs(UnitState const& state, UnitPolicy policy, UnitEvidence::Breakage const& breakage) {
    if (breakage.complaint.empty())
        enter(is_resting_worker(state, policy) ? UnitPhase::running : UnitPhase::restarting);
    else
        enter(breakage.phase);
    own_restarts_ = state.own_restarts;
}

void UnitWatch::found_offline() {
    enter(UnitPhase::offline);
}

void UnitWatch::start_has_failed() {
    next_stop_ = NextStop::after_failure;
}

void UnitWatch::has_failed(bool in_maintenance) {
    enter(in_maintenance ? UnitPhase::offline : UnitPhase::unwatched);
    next_stop_ = NextStop::after_failure;
}

void UnitWatch::has_strayed() {
    enter(UnitPhase::unwatched);
    next_stop_ = NextStop::of_stray;
}

bool UnitWatch::take_warnings(std::string const& warnings) {
    return std::exchange(warnings_, warnings) != warnings;
}

bool UnitWatch::has_hold(UnitState const& state, UnitPolicy policy, UnitEvidence& evidence) {
    if (stays_up(state)) return false;
    if (is_hold_phase(phase_)) return true;
    if (!policy.holds || got_passed_on_stop_) return false;
    UnitEvidence::StopJob const job = evidence.stop_job();
    if (job != UnitEvidence::StopJob::passed_on) return job == UnitEvidence::StopJob::by_hand;
    // Scripts stop a unit just before they power off.
    got_passed_on_stop_ = !(policy.obeys && state.ended() && evidence.machine_is_stopping());
    return !got_passed_on_stop_;
}

// Returns the crash, if systemd has restarted the unit since the last look.
std::optional<UnitReport> UnitWatch::examine_end(UnitState const& state, UnitPolicy policy, bool is_held, UnitEvidence& evidence) {
    evidence.see_run(is_held);
    bool const has_restarted = std::exchange(own_restarts_, state.own_restarts) < state.own_restarts;
    if (is_held) return std::nullopt;
    bool const is_clean = has_restarted && evidence.has_exited_cleanly();
    bool const has_crashed = has_restarted && !(is_clean && is_resting_worker(state, policy));
    bool const has_ended = state.ended() && !state.job && !got_passed_on_stop_ && (policy.holds || state.result != "success");
    if (!has_crashed && !(has_ended && evidence.change_may_explain())) return std::nullopt;
    std::string const how = evidence.describe_end(is_clean);
    evidence.explain_by_change(how);
    if (!has_crashed) return std::nullopt;
    return UnitReport{is_clean ? Intervention::exited : Intervention::crashed, how};
}

bool UnitWatch::is_on_its_way(UnitState const& state, UnitPolicy policy) const {
    if (stays_up(state) || is_resting_worker(state, policy)) return false;
    if (state.job_type == "restart" || state.job_type == "start") return true;
    if (state.ended() || state.runs()) return false;
    return (state.restarts && state.active == "activating") || (phase_ == UnitPhase::restarting && policy.obeys);
}

WatchStep UnitWatch::follow(UnitState const& state, UnitPolicy policy, UnitEvidence& evidence) {
    if (!is_online()) return {};
    bool const is_held = has_hold(state, policy, evidence);
    auto const crash = examine_end(state, policy, is_held, evidence);
    UnitEvidence::Breakage const breakage = evidence.breakage();
    UnitPhase seen = is_on_its_way(state, policy) ? UnitPhase::restarting : UnitPhase::running;
    if (!breakage.complaint.empty()) seen = breakage.phase;
    if (is_held) seen = phase_of_hold(policy, evidence);

    WatchStep step{.verdict = verdict_on_unit(seen, state)};
    if (is_held != is_hold_phase(phase_)) step.marks_hold = is_held;
    auto const report = [&](UnitPhase phase, std::string const& message) {
        phase_ = phase;
        step.reports.push_back({intervention(), message});
    };
    // A whole restart may lie between two looks. The core would take the end of a run that has served for a crash.
    bool const has_new_run = stays_up(state) && started_ != 0 && state.started != 0 && state.started != started_;
    bool const has_missed_restart = phase_ == UnitPhase::running && ((has_new_run && !is_resting_worker(state, policy)) ||
                                                                     (is_broken_phase(seen) && state.ordered != order_of_run_));
    if (crash && !is_broken_phase(seen)) step.reports.push_back(*crash);
    if (!step.reports.empty() || has_missed_restart) report(UnitPhase::restarting, warnings_);
    // The core would excuse a failure that directly follows a restart.
    if (seen != phase_ && (stays_up(state) || seen != UnitPhase::running || policy.obeys))
        report(seen, breakage.complaint.empty() ? warnings_ : breakage.complaint);
    if (stays_up(state)) {
        started_ = state.started;
        order_of_run_ = state.ordered;
    }
    return step;
}

}  // namespace clusterd
