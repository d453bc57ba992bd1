// Decides whether a group stays beside a resource that does not serve (docs/internals/outages.md). A part of the reconciler.
//
// The owner only asks for a failover, and goes on restarting the resource. The planner decides whether the standby is able.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/caused_event.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/reconciler/reconciler.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

// The user's `patience`, `every` and `failures` can delay a check's verdict for longer.
constexpr Duration most_counted_before_verdict = std::chrono::seconds(40);
constexpr Duration request_after_crash = std::chrono::seconds(5), time_for_the_decision = std::chrono::seconds(2);
constexpr Duration start_limit_tolerance = std::chrono::seconds(1);  // A driver answers shortly before its deadline.
constexpr Duration time_to_correct_a_change = std::chrono::minutes(15);

void record_stay(Now now, Outage& outage, Stay stay, Instant until) {
    if (std::exchange(outage.stay, stay) == stay) return;
    bool const has_deadline = stay == Stay::short_outage || stay == Stay::shared_change;
    outage.stays_until_wall_ms = has_deadline ? now.wall_ms + to_ms(until - now.mono) : 0;
}

}  // namespace

void Reconciler::on_compared(Now now, event::FilesCompared const& compared) {
    bool const is_news =
        compared.are_equal ? have_equal_files_.insert(compared.group).second : have_equal_files_.erase(compared.group) > 0;
    for (Group const& group : groups_)
        if (is_news && group.spec->name == compared.group && !group.members.empty()) touched(now, *group.members.front());
}

bool Reconciler::has_outages(Local const& local) const {
    return spec_->defaults >= Defaults::v0_6 && groups_[local.place].is_mine && local.is_needed() && !local.clone &&
           !local.maintained;
}

// Other rules cover a resource that waits for a precondition, a dependency, another group or its disk.
bool Reconciler::is_out_of_service(Local const& local) const {
    if (local.state != ResourceState::online)
        return local.outage.follows_failure && (local.wanted || local.restarts.gave_up()) && local.founded && !local.waits &&
               shown_obstacle(local) == nullptr && !storage_trouble(local, &StorageTrouble::holds_starts);
    if (local.hold.seen == Intervention::restarting) return local.outage.follows_failure;
    return local.hold.seen == Intervention::broken || (local.health.start_activity() != Activity::unknown && !is_cut_off(local));
}

bool Reconciler::makes_progress(Local const& local) {
    if (local.state != ResourceState::online)
        return local.state == ResourceState::online_pending || (local.start_due && local.held);
    return local.outage.makes_progress || local.health.start_activity() == Activity::works;
}

bool Reconciler::follows_written_limit(Local const& local) {
    WrittenLimits const& written = local.spec->written;
    if (written.restart || (written.stop && local.state == ResourceState::offline_pending)) return true;
    return local.health.start_activity() != Activity::unknown &&
           (written.start || !std::ranges::all_of(local.spec->health, &HealthSpec::start_period_adapts));
}

// This is the whole list of the evidence that keeps an outage from counting.
Stay Reconciler::excuse_for_outage(Now now, Local const& local) const {
    Group const& group = groups_[local.place];
    auto const is_disturbed = [this](std::optional<std::size_t> place) { return place && groups_[*place].is_disturbed; };
    auto const is_worked_on = [&local](Local const* other) {
        return other != &local && other->spec->affects_group && other->hold.disturbs_group() && !other->outage.follows_failure;
    };
    auto const recovers = [&local](Local const* other) {
        return other == &local ? makes_progress(local) : other->state == ResourceState::online && makes_progress(*other);
    };
    if (follows_written_limit(local)) return Stay::written_limit;
    if (local.hold.is_vacant) return Stay::hold;
    if (!is_foundation(*local.spec) &&
        (std::ranges::any_of(group.members, is_worked_on) || is_disturbed(group.after) || is_disturbed(group.with)))
        return Stay::hold;
    if (lacks_space(local)) return Stay::no_space;
    if (std::ranges::any_of(group.members, recovers)) return Stay::progress;
    bool const standby_has_change = group.spec->files.empty() || have_equal_files_.contains(group.spec->name);
    if (local.hold.seen == Intervention::broken && standby_has_change && !local.outage.follows_upgrade &&
        now.mono - local.outage.broken_since < time_to_correct_a_change)
        return Stay::shared_change;
    return Stay::none;
}

void Reconciler::follow_outages(Now now, Group& group, Rights const& rights, Decision const* decision, Effects& out) {
    bool const is_decided = spec_->defaults >= Defaults::v0_6 && decision != nullptr && decision->groups.contains(group.spec->name);
    GroupDecision const* const decided = is_decided ? &decision->groups.at(group.spec->name) : nullptr;
    bool const is_owner = decided != nullptr && decided->owner == self_ && decided->wanted_online;
    group.has_standby = is_owner && rights.joined && !decision->paused[at(other(self_))] &&
                        possible_now(*group.spec, *decision, other(self_)) && group.spec->failover_limit > 0;
    for (Local* member : group.members) {
        if (!is_owner)
            member->outage = {};
        else if (decided->draining_to)
            member->outage.clock.run(now.mono, false);
        else
            follow_outage(now, *member, out);
    }
}

void Reconciler::follow_outage(Now now, Local& local, Effects& out) const {
    Outage& outage = local.outage;
    bool const is_down = has_outages(local) && is_out_of_service(local);
    Stay const excuse = is_down ? excuse_for_outage(now, local) : Stay::none;
    outage.clock.run(now.mono, is_down && excuse == Stay::none);
    if (is_down && local.fault.lasts()) local.fault.in_place_until = now.mono + local.spec->restart.period;

    // On the second node, only an outage without any service in between is worth the way back.
    Duration const counted = outage.clock.total(now.mono, local.fault.lasts() ? outage.served_until : long_ago);
    bool const is_overdue = outage.clock.is_running() && counted >= outage_limit;
    if (is_overdue && local.fault.lasts() && !local.fault.began_here) {
        local.fault.in_place_until = long_ago;
        local.fault.has_served = false;
    }
    bool const keeps_crashing = has_outages(local) && now.mono < outage.crash_asks_until;
    bool const has_reached_limit = is_overdue || keeps_crashing;
    if (has_reached_limit && !outage.asks_for_failover) ask_for_failover(now, local, is_overdue, out);
    outage.asks_for_failover = has_reached_limit && !local.fault.lasts();

    Instant until = forever;
    if (excuse == Stay::shared_change) until = outage.broken_since + time_to_correct_a_change;
    if (outage.clock.is_running() && !is_overdue) until = now.mono + outage_limit - counted;
    outage.next_look = std::min({until, keeps_crashing ? outage.crash_asks_until : forever, outage.clock.next_expiry()});
    if (is_down && local.fault.lasts()) outage.next_look = std::min(outage.next_look, now.mono + local.spec->restart.period / 2);
    Stay stay = excuse;
    if (outage.clock.is_running()) stay = is_overdue || local.restarts.gave_up() ? Stay::no_standby : Stay::short_outage;
    record_stay(now, outage, local.fault.lasts() ? Stay::none : stay, until);
}

void Reconciler::ask_for_failover(Now now, Local& local, bool is_overdue, Effects& out) const {
    std::string const& why = local.message.empty() ? local.outage.last_failure : local.message;
    note_followed_fault(now, local, why, out);
    if (local.fault.lasts() || local.restarts.gave_up()) return;
    // The move would have to wait for a start that has begun.
    if (groups_[local.place].has_standby) local.restarts.delay_start(now.mono + time_for_the_decision);
    if (now.mono - outage_window < local.outage.logged_at) return;
    local.outage.logged_at = now.mono;
    auto const reason = is_overdue ? reasons::outages_reached_limit : reasons::crashes_reached_limit;
    Severity const severity = severity_of_failure(now, local, Severity::error);
    out.push_back(caused_by(why, record_of(severity, EventKind::restarts_used_up, reason(why), subject(local))));
}

// The first restart and the first failover have announced a fault. If it lasts, its finding in status sends the next alert.
Severity Reconciler::severity_of_failure(Now now, Local& local, Severity usual) const {
    bool const is_repeated_restart = usual == Severity::warning && now.mono - outage_window < local.outage.restart_announced_at;
    if (usual == Severity::warning && !is_repeated_restart) local.outage.restart_announced_at = now.mono;
    bool const has_followed =
        local.fault.failover_wall_ms != 0 && now.wall_ms - local.fault.failover_wall_ms < to_ms(outage_window);
    return spec_->defaults >= Defaults::v0_6 && (is_repeated_restart || has_followed) ? Severity::info : local.severity_of(usual);
}

void Reconciler::begin_outage(Now now, Local& local, std::string const& why) {
    if (local.hold.runs_since != forever && (local.hold.has_passed_checks || has_served(now, local)))
        local.outage.served_until = now.mono;
    local.outage.follows_failure = true;
    local.outage.last_failure = why;
}

void Reconciler::count_crash(Now now, Local& local) const {
    if (!has_outages(local)) return;
    local.outage.clock.run(now.mono, local.outage.clock.is_running());
    local.outage.clock.count_crash(now.mono);
    if (local.outage.clock.crashes() >= crash_limit) local.outage.crash_asks_until = now.mono + request_after_crash;
}

// A failure that a check has found began with the first run that failed. In a start period, follow_outage() counts from now on.
void Reconciler::count_failed_check(Now now, Local& local, HealthCounter::Check const& check) const {
    local.outage.has_hung = check.activity == Activity::hangs;
    if (!has_outages(local) || check.activity == Activity::works || check.failing_since == forever) return;
    if (excuse_for_outage(now, local) == Stay::none)
        local.outage.clock.add(std::max(check.failing_since, now.mono - most_counted_before_verdict), now.mono);
}

// Only the driver sees whether a start works. One that succeeds has done so, apart from the time that any start gets.
void Reconciler::count_start(Now now, Local& local, bool has_succeeded) const {
    Instant const began = std::exchange(local.outage.start_began, forever);
    if (std::exchange(local.outage.start_limit, forever) <= now.mono && !has_succeeded) local.outage.has_hung = true;
    if (began == forever || !has_outages(local) || local.spec->written.start || local.spec->written.restart) return;
    if (!lacks_space(local) && !is_excused(local))
        local.outage.clock.add(has_succeeded ? std::max(began, now.mono - time_without_progress) : began, now.mono);
}

// The timeout of a start or stop that keeps clients waiting after a failure. The driver extends it while the unit works.
std::optional<Duration> Reconciler::limit_after_failure(Now now, Local& local, ActionKind kind) const {
    Outage& outage = local.outage;
    if (kind == ActionKind::stop) {
        bool const has_hung = std::exchange(outage.has_hung, false);
        bool const is_urgent = has_hung || (outage.asks_for_failover && outage.stay == Stay::no_standby);
        if (!is_urgent || !obeys_unit(*spec_, *local.spec) || local.spec->written.stop) return std::nullopt;
        return time_without_progress;
    }
    if (kind != ActionKind::start || !outage.follows_failure) return std::nullopt;
    outage.start_began = now.mono;
    outage.has_hung = false;
    Duration const left = outage_limit - outage.clock.total(now.mono);
    // A start that is cut short helps nobody unless the group then moves, so it happens once.
    bool const could_move = has_outages(local) && groups_[local.place].has_standby && left > Duration{0} && !local.fault.lasts() &&
                            excuse_for_outage(now, local) == Stay::none;
    if (!could_move || !obeys_unit(*spec_, *local.spec) || local.spec->written.start) return std::nullopt;
    outage.start_limit = now.mono + std::max(left, time_without_progress) - start_limit_tolerance;
    return std::max(left, time_without_progress);
}

}  // namespace clusterd
