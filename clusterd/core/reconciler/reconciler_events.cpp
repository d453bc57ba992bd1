// What happens to resources: an action's outcome, a health check's, a failure; and what follows from it here. A part of the reconciler.
#include "clusterd/core/reconciler/reconciler.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

namespace {
constexpr Duration probe_pace = std::chrono::seconds(1);  // of a state that can't be found out
constexpr int probes_in_vain = 5;                         // then it counts as failed: nothing waits for ever
constexpr Duration kill_pace_most = std::chrono::seconds(30);
constexpr Duration repeated_failures_logged_every = std::chrono::minutes(15);
}  // namespace

void Reconciler::on_changed(Now now, event::ResourceChanged const& e, Effects& out) {
    auto const it = locals_.find(e.resource);
    if (it == locals_.end()) return;
    take_change(now, it->second, e, out);
    touched(now, it->second);
}

void Reconciler::take_change(Now now, Local& l, event::ResourceChanged const& e, Effects& out) {
    if (e.action != 0 && e.action != l.action) return;  // of an action that was given up
    if (e.action == 0 && l.action != 0) return;          // its action will tell
    ActionKind const kind = l.kind;
    bool const asked = e.action != 0;
    l.action = 0;
    std::string const& why = e.message;
    bool const rechecked = std::exchange(l.waiting.rechecking, false);
    note_obstacle(now, l, e);
    if (rechecked && e.state != ResourceState::online && (e.state == ResourceState::offline || !e.obstacle.empty())) return;
    if (asked && l.repair.pending()) return take_repair_result(now, l, e, out);
    bool const lost = !asked && l.state == ResourceState::online && (e.state == ResourceState::failed || e.state == ResourceState::offline);
    if (lost && begin_repair(now, l, e, out)) return;
    bool const refused = asked && kind == ActionKind::start && e.state != ResourceState::online;
    bool const found_failed = asked && kind == ActionKind::probe && e.state == ResourceState::failed;
    if (!e.obstacle.empty() && (lost || refused || found_failed) && !l.ahead) return begin_waiting(now, l, refused && e.state == ResourceState::offline, out);
    // Leftovers, such as a start job that systemd queued at boot or a unit that an emergency stop has killed, are cleaned up at no cost.
    if (found_failed && e.restart_here && !l.was_used && !inherited_ && !l.hands_off) return set_state(now, l, ResourceState::failed, why, out);
    if (asked && kind == ActionKind::start && (e.state == ResourceState::unknown || e.state == ResourceState::offline)) {
        failed(now, l, why.empty() ? "did not come online" : why, e.restart_here, out);  // what is left of it is cleaned up as of any failure
        return;
    }
    bool const known = l.state == ResourceState::failed || l.state == ResourceState::offline;
    if (!asked && known && (e.state == ResourceState::failed || e.state == ResourceState::offline)) return;  // one failure, told twice
    if (asked && kind == ActionKind::probe) l.not_found_out = e.state == ResourceState::unknown ? l.not_found_out + 1 : 0;
    if (l.not_found_out >= probes_in_vain) {
        l.not_found_out = 0;
        failed(now, l, "its state can't be found out: " + why, e.restart_here, out);
        return;
    }
    if (e.state == ResourceState::unknown) {
        l.not_before = now.mono + (asked && kind == ActionKind::probe ? probe_pace : Duration{0});
        bool const stop_failed = asked && (kind == ActionKind::stop || kind == ActionKind::kill);
        if (!stop_failed) {
            set_state(now, l, ResourceState::unknown, why, out);
            run_checks(l, false, out);
            return;
        }
    }
    if (asked && (kind == ActionKind::stop || kind == ActionKind::kill)) {
        if (e.state == ResourceState::offline) {
            l.kills = 0;
            set_state(now, l, ResourceState::offline, l.gave_up ? l.message : "", out);
            if (!why.empty()) out.push_back(effect::RecordEvent{Severity::warning, l.group->name, l.spec->name, "offline, but: " + why, EventKind::offline_but});
            return;
        }
        ++l.kills;
        l.not_before = now.mono + (l.kills == 1 ? Duration{0} : std::min<Duration>(std::chrono::seconds(l.kills), kill_pace_most));
        set_state(now, l, ResourceState::failed, why, out);
        out.push_back(effect::RecordEvent{l.kills > 1 ? Severity::critical : Severity::error, l.group->name, l.spec->name,
                                          std::string(kind == ActionKind::stop ? "could not be taken offline: " : "could not be killed: ") + why,
                                          kind == ActionKind::stop ? EventKind::not_stopped : EventKind::not_killed});
        return;
    }
    switch (e.state) {
    case ResourceState::online:
        l.begun_ahead = false;
        if (l.hands_off && l.gave_up) forgive(l);  // repaired by hand, while its group is in maintenance
        if (l.state != ResourceState::online) set_state(now, l, ResourceState::online, why, out);
        else if (!asked) l.but = why;
        run_checks(l, is_to_be_checked(l), out);
        break;
    case ResourceState::offline:
        if (asked || l.state == ResourceState::unknown) set_state(now, l, ResourceState::offline, l.gave_up ? l.message : "", out);
        else failed(now, l, why.empty() ? "went offline by itself" : why, e.restart_here, out);
        break;
    default: failed(now, l, why, e.restart_here, out); break;
    }
}

void Reconciler::on_health(Now now, event::HealthResult const& e, Effects& out) {
    auto const it = locals_.find(e.resource);
    if (it == locals_.end() || e.check < 0 || static_cast<std::size_t>(e.check) >= it->second.health.size()) return;
    take_health(now, it->second, e, out);
    touched(now, it->second);
}

void Reconciler::take_health(Now now, Local& l, event::HealthResult const& e, Effects& out) {
    if (!l.checks_run || l.state != ResourceState::online) return;
    auto const i = static_cast<std::size_t>(e.check);
    HealthSpec const& check = l.spec->health[i];
    l.health[i] = e.result;
    // Unknown is neither: it doesn't end a row of failures, as only ok or degraded do.
    bool const well = e.result == Health::ok || e.result == Health::degraded;
    l.failed_in_row[i] = e.result == Health::failed ? l.failed_in_row[i] + 1 : well ? 0 : l.failed_in_row[i];
    l.unknown_in_row[i] = e.result == Health::unknown ? l.unknown_in_row[i] + 1 : well ? 0 : l.unknown_in_row[i];
    if (well) l.start_periods[i].passed(now.mono);
    bool const starting = l.start_periods[i].lasts(now.mono);
    bool const excused = !well && (starting || is_cut_off(l));
    if (excused) l.failed_in_row[i] = l.unknown_in_row[i] = 0;
    if (starting && e.result == Health::failed) l.health[i] = Health::degraded;
    bool const all_ok = std::all_of(l.health.begin(), l.health.end(), [](Health h) { return h == Health::ok || h == Health::none; });
    if (all_ok) l.message.clear();
    else if (e.result != Health::ok) l.message = (starting ? "starting; check " + check.type + " has not passed yet: " : "check " + check.type + ": ") + e.message;
    if (l.hands_off) return;  // shown
    bool const too_often = l.failed_in_row[i] >= check.failures;
    bool const unknown_too_often = check.unknown_failures > 0 && l.unknown_in_row[i] >= check.unknown_failures;
    if (!too_often && !unknown_too_often) return;
    // A restart that did not help within a whole start period is not repeated, because the other node may be able to serve.
    if (l.start_periods[i].never_passed()) return failed(now, l, "check " + check.type + " did not pass within its start period: " + e.message, !l.start_periods[i].ran_out_again() && l.restarts.empty(), out);
    if (static_cast<int>(l.restarts.size()) < l.spec->restart.limit) l.start_periods[i].caused_restart();
    int const times = too_often ? l.failed_in_row[i] : l.unknown_in_row[i];
    failed(now, l, "check " + check.type + (too_often ? " failed " : " could not be run ") + std::to_string(times) + " times in a row: " + e.message, true, out);
}

// A real failure: restart here while the window allows it, else give up and let the leader move the group.
void Reconciler::failed(Now now, Local& l, std::string const& why, bool restart_here, Effects& out) {
    std::string const seen = evidence(now, l);
    run_checks(l, false, out);
    bool const news = l.state != ResourceState::failed;
    set_state(now, l, ResourceState::failed, why, out);
    l.kills = 0;
    l.not_before = l.hands_off ? now.mono + look_pace : long_ago;
    if (l.hands_off && news) out.push_back(effect::RecordEvent{Severity::warning, l.group->name, l.spec->name, "failed: " + why + "; left as it is, for its group is in maintenance", EventKind::left_alone, seen});
    bool const ahead = l.ahead || std::exchange(l.begun_ahead, false);
    if (!l.wanted || l.hands_off || l.stays || !l.founded) return;  // not founded: what it rests on has failed, and that counts
    if (ahead) {
        l.failed_ahead = true;
        out.push_back(effect::RecordEvent{Severity::info, l.group->name, l.spec->name, "could not be started ahead of its group: " + why + "; it starts with it", EventKind::note, seen});
        return;
    }
    RestartSpec const& r = l.spec->restart;
    if (restart_here && static_cast<int>(l.restarts.size()) < r.limit) {
        l.restarts.push_back(now.mono);
        l.start_after = now.mono + r.delay;
        out.push_back(effect::RecordEvent{Severity::warning, l.group->name, l.spec->name,
                                          "failed: " + why + "; restarted here (" + std::to_string(l.restarts.size()) + " of " + std::to_string(r.limit) + ")", EventKind::restarted, seen});
        return;
    }
    give_up(now, l, why + (restart_here ? "; its restarts here are used up" : "; a restart here can't help"), seen, out);
}

// Retries can be frequent, so a failure that keeps coming back is logged only now and then.
void Reconciler::give_up(Now now, Local& l, std::string const& why, std::string const& evidence, Effects& out) {
    bool const repeated = l.backoff == l.spec->retry_at_most && now.mono - l.gave_up_at < 4 * l.backoff && now.mono - l.logged_at < repeated_failures_logged_every;
    l.gave_up = true;
    l.gave_up_at = now.mono;
    l.backoff = l.backoff.count() == 0 ? l.spec->retry_after : std::min(2 * l.backoff, l.spec->retry_at_most);
    l.retry_at = now.mono + l.backoff;
    l.retry_wall_ms = now.wall_ms + to_ms(l.backoff);
    if (repeated) return;
    l.logged_at = now.mono;
    out.push_back(effect::RecordEvent{Severity::error, l.group->name, l.spec->name, "failed: " + why + "; tried again in " + std::to_string(to_ms(l.backoff) / 1000) + " s if it stays here",
                                      EventKind::restarts_used_up, evidence});
}

void Reconciler::forget_states(Now now, bool proven, std::string const& why, Effects& out) {
    unseen_ = inherited_ = !proven;
    for (auto& [name, l] : locals_) {
        run_checks(l, false, out);
        l.action = 0;
        l.state = ResourceState::unknown;
        l.since_wall_ms = now.wall_ms;
        l.message = why;
        l.not_before = long_ago;
        l.kills = 0;
        l.not_found_out = 0;
        l.waiting.rechecking = l.was_used = false;
        l.repair.cause.clear();
    }
    look_at_all();
    for (std::size_t i = 0; i < groups_.size(); ++i) look_over(now, i);
}

void Reconciler::assume_restarts(Now now, std::string const& resource, int used) {
    auto const it = locals_.find(resource);
    if (it == locals_.end()) return;
    it->second.restarts.assign(static_cast<std::size_t>(std::max(used, 0)), now.mono);
    touched(now, it->second);
}

}  // namespace clusterd
