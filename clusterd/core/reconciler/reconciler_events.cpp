// What happens to resources: an action's outcome, a health check's, a failure; and what follows from it here. A part of the reconciler.
#include "clusterd/core/reconciler/reconciler.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/caused_event.hpp"
#include "clusterd/core/reconciler/failure_evidence.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

namespace {
constexpr Duration probe_pace = std::chrono::seconds(1);  // of a state that can't be found out
}  // namespace

void Reconciler::on_changed(Now now, event::ResourceChanged const& e, Effects& out) {
    auto const it = locals_.find(e.resource);
    if (it == locals_.end()) return;
    take_change(now, it->second, e, out);
    touched(now, it->second);
}

void Reconciler::take_change(Now now, Local& l, event::ResourceChanged const& e, Effects& out) {
    if (l.freeze == Freeze::frozen) return;
    if (e.action != 0 && e.action != l.action) return;  // of an action that was given up
    if (e.action == 0 && l.action != 0) return;          // its action will tell
    // An agent host repeats its last known state to a new worker, even while a start is in progress. Only a probe waits for that start.
    if (e.action == 0 && l.state == ResourceState::unknown && slices_.postponed().contains(l.place)) return;
    ActionKind const kind = l.kind;
    bool const asked = e.action != 0;
    l.action = 0;
    std::string const& why = e.message;
    bool const rechecked = std::exchange(l.waiting.rechecking, false);
    note_obstacle(now, l, e);
    if (!e.message.empty() && !(asked && kind == ActionKind::stop)) l.outage.names_lack_of_space = e.names_lack_of_space;
    if (asked && kind == ActionKind::start) count_start(now, l, e.state == ResourceState::online);
    if (rechecked && e.state != ResourceState::online && (e.state == ResourceState::offline || !e.obstacle.empty())) return;
    if (takes_first_state_after_thaw(now, l, e, out)) return;
    if (asked && l.repair.pending()) return take_repair_result(now, l, e, out);
    bool const lost = !asked && l.state == ResourceState::online && (e.state == ResourceState::failed || e.state == ResourceState::offline);
    if (lost && begin_repair(now, l, e, out)) return;
    bool const refused = asked && kind == ActionKind::start && e.state != ResourceState::online;
    bool const found_failed = asked && kind == ActionKind::probe && e.state == ResourceState::failed;
    if (!e.obstacle.empty() && (lost || refused || found_failed) && !l.warm.ahead()) return begin_waiting(now, l, refused && e.state == ResourceState::offline, out);
    // Leftovers, such as a start job that systemd queued at boot or a unit that an emergency stop has killed, are cleaned up at no cost.
    if (found_failed && e.restart_here && !l.was_used && !inherited_ && !l.hands_off) return set_state(now, l, ResourceState::failed, why, out);
    if (asked && kind == ActionKind::start && (e.state == ResourceState::unknown || e.state == ResourceState::offline)) {
        failed(now, l, why.empty() ? text_of(reasons::resource_did_not_start()) : why, e.restart_here, out);  // what is left of it is cleaned up as of any failure
        return;
    }
    bool const known = l.state == ResourceState::failed || l.state == ResourceState::offline;
    if (!asked && known && (e.state == ResourceState::failed || e.state == ResourceState::offline)) return;  // one failure, told twice
    // systemd goes on restarting a unit while its dependents are being stopped.
    if (!asked && l.state == ResourceState::failed && e.state == ResourceState::online && !l.hands_off && obeys_unit(*l.spec)) return;
    if (asked && kind == ActionKind::probe && l.attempts.count_probe(e.state != ResourceState::unknown)) {
        failed(now, l, text_of(reasons::resource_state_undetermined(why)), e.restart_here, out);
        return;
    }
    if (e.state == ResourceState::unknown) {
        l.attempts.hold_until(now.mono + (asked && kind == ActionKind::probe ? probe_pace : Duration{0}));
        bool const stop_failed = asked && (kind == ActionKind::stop || kind == ActionKind::kill);
        if (!stop_failed) {
            set_state(now, l, ResourceState::unknown, why, out);
            run_checks(l, false, out);
            return;
        }
    }
    if (asked && (kind == ActionKind::stop || kind == ActionKind::kill)) {
        if (e.state == ResourceState::offline) {
            if (e.intervention == Intervention::disabled) l.hold.is_disabled = l.hold.unit_stays_stopped = true;
            l.attempts.forget_failed_stops();
            set_state(now, l, ResourceState::offline, l.restarts.gave_up() || l.warm.failed_ahead() ? l.message : "", out);
            if (!why.empty()) out.push_back(record_of(Severity::warning, EventKind::offline_but, reasons::resource_stopped_with_warning(why), subject(l)));
            return;
        }
        l.attempts.stop_failed(now.mono);
        set_state(now, l, ResourceState::failed, why, out);
        Severity const severity = l.attempts.unstoppable() ? Severity::critical : Severity::error;
        if (kind == ActionKind::stop) out.push_back(record_of(severity, EventKind::not_stopped, reasons::resource_stop_failed(why), subject(l)));
        else out.push_back(record_of(severity, EventKind::not_killed, reasons::resource_kill_failed(why), subject(l)));
        return;
    }
    switch (e.state) {
    case ResourceState::online:
        l.warm.start_ended();
        if (e.intervention == Intervention::crashed || e.intervention == Intervention::exited) return take_crash(now, l, e, out);
        if (is_failed_restart(e.intervention) && !take_failed_restart(now, l, e, out)) return failed(now, l, why, true, out);
        if (is_failed_restart(e.intervention) || l.hold.seen == Intervention::broken || l.hold.seen == Intervention::unusable) l.message.clear(), l.but = why;
        take_intervention(now, l, e.intervention);
        if (l.hands_off && l.restarts.gave_up()) forgive(l);  // repaired by hand, while its group is in maintenance
        // A driver's remark replaces the one from the start or the probe.
        if (l.state == ResourceState::online && !asked && (l.message == why || l.health.has_no_complaint())) l.message.clear();
        if (l.state != ResourceState::online) set_state(now, l, ResourceState::online, why, out);
        else if (!asked) l.but = why;
        run_checks(l, is_to_be_checked(l), out);
        break;
    case ResourceState::offline:
        if (asked || l.state == ResourceState::unknown) set_state(now, l, ResourceState::offline, l.restarts.gave_up() ? l.message : "", out);
        else failed(now, l, why.empty() ? text_of(reasons::resource_stopped_unexpectedly()) : why, e.restart_here, out);
        break;
    default: failed(now, l, why, e.restart_here, out); break;
    }
}

void Reconciler::on_health(Now now, event::HealthResult const& e, Effects& out) {
    take_group_check(now, e, out);
    auto const it = locals_.find(e.resource);
    if (it == locals_.end() || e.check < 0 || static_cast<std::size_t>(e.check) >= it->second.health.checks().size()) return;
    take_health(now, it->second, e, out);
    touched(now, it->second);
}

void Reconciler::take_health(Now now, Local& l, event::HealthResult const& e, Effects& out) {
    if (!l.health.running() || l.state != ResourceState::online) return;
    auto const i = static_cast<std::size_t>(e.check);
    HealthSpec const& check = l.spec->health[i];
    if (!HealthCounter::passes(e.result)) l.outage.names_lack_of_space = e.names_lack_of_space;
    bool const is_excusable = !HealthCounter::passes(e.result) && (is_cut_off(l) || is_excused(l));
    l.health.record(now.mono, i, e.result, is_excusable);
    l.health.note_activity(i, e.result, e.activity, is_excusable ? forever : now.mono - e.latency);
    if (HealthCounter::passes(e.result) && l.health.confirms_start(l.spec->health)) l.hold.has_passed_checks = true, l.outage.has_hung = false;
    HealthCounter::Check const& counted = l.health.checks()[i];
    bool const starting = counted.start_period.lasts(now.mono);
    if (l.health.has_no_complaint()) l.message.clear();
    else if (e.result != Health::ok) l.message = text_of((starting ? reasons::health_check_starting : reasons::health_check_result)(check.type, e.message));
    if (l.hands_off) return;  // shown
    HealthCounter::Verdict const verdict = l.health.verdict(i, check);
    if (verdict != HealthCounter::Verdict::tolerated || (starting && counted.activity == Activity::hangs)) count_failed_check(now, l, counted);
    if (verdict == HealthCounter::Verdict::tolerated) return;
    bool const too_often = verdict == HealthCounter::Verdict::failed_too_often;
    // A restart that did not help within a whole start period is not repeated, because the other node may be able to serve.
    if (verdict == HealthCounter::Verdict::start_period_ran_out) return failed(now, l, text_of(reasons::health_check_start_period_expired(check.type, e.message)), !l.health.note_start_period_ran_out(i) && l.restarts.used() == 0, out);
    if (l.restarts.has_restart_left(l.spec->restart)) l.health.note_caused_restart(i);
    int const times = too_often ? counted.failed_in_row : counted.unknown_in_row;
    auto const reason = too_often ? reasons::health_check_failed : reasons::health_check_not_runnable;
    failed(now, l, text_of(reason(check.type, times, e.message)), true, out);
}

// A real failure: restart here while the window allows it, else give up and let the leader move the group.
void Reconciler::failed(Now now, Local& l, std::string const& why, bool restart_here, Effects& out) {
    std::string const seen = failure_evidence(now.mono, *l.spec, l.state, l.health, l.restarts);
    l.fault.has_served = l.fault.has_served || (l.hold.has_passed_checks && l.hold.runs_since != forever) || has_served(now, l);
    if (l.wanted) begin_outage(now, l, why);
    run_checks(l, false, out);
    bool const news = l.state != ResourceState::failed, was_online = l.state == ResourceState::online;
    set_state(now, l, ResourceState::failed, why, out);
    l.attempts.forget_failed_stops();
    l.attempts.hold_until(l.hands_off ? now.mono + look_pace : long_ago);
    if (l.hands_off && news) out.push_back(caused_by(why, record_of(Severity::warning, EventKind::left_alone, reasons::resource_failed_in_maintenance(why), subject(l, seen))));
    bool const ahead = l.warm.take_failure();
    if (!l.wanted || l.hands_off || l.warm.staying() || !l.founded) return;  // not founded: what it rests on has failed, and that counts
    if (ahead) {
        l.warm.early_start_failed();
        out.push_back(record_of(Severity::info, EventKind::note, reasons::warm_start_failed(why), subject(l, seen)));
        return;
    }
    if ((!restart_here || !l.restarts.has_restart_left(l.spec->restart)) && !is_excused(l)) note_followed_fault(now, l, why, out);
    if (restarts_without_counting(now, l, why, was_online, out)) return;
    if (l.on_probation()) l.probation = Probation::failed;
    RestartSpec const& r = l.spec->restart;
    if (restart_here && l.restarts.has_restart_left(r) && !l.fault.lasts()) {
        l.restarts.restart(now.mono, r);
        Reason const reason = reasons::resource_restarted(why, l.restarts.used(), r.limit);
        out.push_back(caused_by(why, record_of(severity_of_failure(now, l, Severity::warning), EventKind::restarted, reason, subject(l, seen))));
        return;
    }
    give_up(now, l, why, restart_here, seen, out);
}

void Reconciler::give_up(Now now, Local& l, std::string const& why, bool restart_here, std::string const& evidence, Effects& out) {
    if (!l.restarts.give_up(now, *l.spec) || l.fault.lasts()) return;
    auto const reason = l.on_probation() ? reasons::resource_failed_on_probation : restart_here ? reasons::resource_restart_limit_reached : reasons::resource_not_restartable;
    std::int64_t const seconds = to_ms(l.restarts.retry_delay()) / 1000;
    out.push_back(caused_by(why, record_of(severity_of_failure(now, l, Severity::error), EventKind::restarts_used_up, reason(why, seconds), subject(l, evidence))));
}

void Reconciler::forget_states(Now now, bool proven, std::string const& why, Effects& out) {
    unseen_ = inherited_ = !proven;
    for (auto& [name, l] : locals_) {
        run_checks(l, false, out);
        l.action = 0;
        l.state = ResourceState::unknown;
        l.since_wall_ms = now.wall_ms;
        l.message = why;
        l.attempts = {};
        l.freeze = Freeze::none;
        l.waiting.rechecking = l.was_used = l.start_due = false;
        l.repair.cause.clear();
        l.hold.seen = Intervention::none;
        l.outage = {};
    }
    look_at_all();
    for (std::size_t i = 0; i < groups_.size(); ++i) look_over(now, i);
}

void Reconciler::assume_restarts(Now now, std::string const& resource, int used) {
    auto const it = locals_.find(resource);
    if (it == locals_.end()) return;
    it->second.restarts.assume_used(now.mono, used);
    touched(now, it->second);
}

}  // namespace clusterd
