// Decides whether a group stays beside a resource that does not serve (docs/internals/outages.md). A part of the reconciler.
//
// The owner only asks for a failover, and goes on restarting the resource. The planner decides whether the standby is able.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/caused_event.hpp"
#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/reconciler/reconciler.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace clusterd {
namespace {

// The user's `patience`, `every` and `failures` can delay a check's verdict for longer.
constexpr Duration most_counted_before_verdict = std::chrono::seconds(40);
constexpr Duration request_after_crash = std::chrono::seconds(5), time_for_the_decision = std::chrono::seconds(2);
constexpr Duration start_limit_tolerance = std::chrono::seconds(1);  // A driver answers shortly before its deadline.
constexpr Duration time_to_correct_a_change = std::chrono::minutes(15);

// An address, a disk, or a unit that only starts other units serves nobody by itself.
bool is_service(ResourceSpec const& resource) {
    constexpr auto types = std::to_array<std::string_view>(
        {"service", "process", "container", "vm", "file-share", "print-queue", "virtual-server", "script", "ocf"});
    auto const found = resource.attributes.find("unit");
    std::string_view const unit = found == resource.attributes.end() ? std::string_view() : found->second;
    bool const only_triggers = unit.starts_with("clusterd-cron@") || unit.ends_with(".timer") || unit.ends_with(".socket");
    return resource.traits.replicated ||
           (std::ranges::contains(types, resource.type) && (!only_triggers || !resource.health.empty()));
}

// The two clocks drift apart, and that is not worth a new report.
void record_stay(Now now, Outage& outage, Stay stay, Instant until) {
    constexpr std::int64_t precision_ms = 1000;
    bool const has_deadline = stay == Stay::short_outage || stay == Stay::shared_change;
    std::int64_t const wall_ms = has_deadline ? now.wall_ms + to_ms(until - now.mono) : 0;
    if (std::exchange(outage.stay, stay) != stay || std::abs(wall_ms - outage.stays_until_wall_ms) > precision_ms)
        outage.stays_until_wall_ms = wall_ms;
}

Instant earliest_after(Instant now, std::initializer_list<Instant> times) {
    Instant earliest = forever;
    for (Instant const time : times)
        if (time > now) earliest = std::min(earliest, time);
    return earliest;
}

std::string const& cause_of_outage(std::string const& message, Outage const& outage) {
    return message.empty() ? outage.last_failure : message;
}

}  // namespace

void Reconciler::on_compared(Now now, event::FilesCompared const& compared) {
    bool const is_news =
        compared.are_equal ? have_equal_files_.insert(compared.group).second : have_equal_files_.erase(compared.group) > 0;
    for (Group const& group : groups_)
        if (is_news && group.spec->name == compared.group && !group.members.empty()) touched(now, *group.members.front());
}

bool Reconciler::has_outages(Local const& local) const {
    return groups_[local.place].is_mine && local.is_needed() && !local.clone && !local.maintained;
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
    bool const has_restarts_left = written.restart && !local.fault.lasts();
    if (has_restarts_left || (written.stop && local.state == ResourceState::offline_pending)) return true;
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
    bool const is_decided = decision != nullptr && decision->groups.contains(group.spec->name);
    GroupDecision const* const decided = is_decided ? &decision->groups.at(group.spec->name) : nullptr;
    bool const is_owner = decided != nullptr && decided->owner == self_ && decided->wanted_online;
    group.has_standby = is_owner && rights.joined && !decision->paused[at(other(self_))] &&
                        possible_now(*group.spec, *decision, other(self_)) && group.spec->failover_limit > 0;
    bool const follows_failover = is_owner && !decided->failovers.empty() && decided->failovers.back().from != self_;
    auto const is_in_use = [&](GroupSpec const& companion) {
        return has_service_or_hold(now, groups_[static_cast<std::size_t>(&companion - spec_->groups.data())]);
    };
    bool const has_lasting_fault = std::ranges::any_of(group.members, [](Local const* member) { return member->fault.lasts(); });
    bool const is_group_down = (follows_failover || has_lasting_fault) && !any_companion(*spec_, *group.spec, is_in_use);
    for (Local* member : group.members) {
        member->outage.follows_failover = follows_failover;
        member->outage.group_down_since = is_group_down ? std::min(member->outage.group_down_since, now.mono) : forever;
        if (!is_owner)
            member->outage = {.start_began = member->outage.start_began};  // A start may precede the decision.
        else if (decided->draining_to)
            member->outage.clock.run(now.mono, false);
        else
            follow_outage(now, *member, out);
    }
}

// A service whose state is unknown, such as a frozen one, may serve again at any moment. No move interrupts a clone.
bool Reconciler::has_service_or_hold(Now now, Group const& group) const {
    return std::ranges::any_of(group.members, [&](Local const* member) {
        if (member->hold.unit_stays_stopped || member->hold.is_vacant || member->maintained) return true;
        if (member->clone || !is_service(*member->spec)) return false;
        return member->state == ResourceState::unknown ||
               (member->hold.seen == Intervention::none && has_served(now, *member) && !is_out_of_service(*member));
    });
}

// One start of a fault may be cut off, by its timeout or by a move. The ledger does not tell whether the peer has done that.
bool Reconciler::spares_starts(Local const& local) {
    Outage const& outage = local.outage;
    return outage.has_cut_start || (outage.follows_failover && outage.served_until == long_ago) || local.fault.lasts();
}

// When the start that is in progress has had its whole timeout. A restart by systemd includes the unit's RestartSec=.
Instant Reconciler::end_of_start(Local const& local) {
    if (local.hold.seen == Intervention::restarting) return local.outage.failed_at + local.spec->online_timeout;
    Instant end = long_ago;
    if (local.state == ResourceState::online && local.hold.seen == Intervention::none)
        for (HealthCounter::Check const& check : local.health.checks()) end = std::max(end, check.start_period.end());
    return end;
}

// When the owner asks for a failover, if the resource stays down.
Instant Reconciler::failover_due(Now now, Local const& local) {
    Outage const& outage = local.outage;
    if (!outage.clock.is_running()) return forever;
    // On the second node, only an outage without any service in between is worth the way back.
    Duration const counted = outage.clock.total(now.mono, local.fault.lasts() ? outage.served_until : long_ago);
    Instant due = now.mono + outage_limit - counted - (outage.has_cut_start ? start_limit_tolerance : Duration{0});
    if (local.fault.lasts() && local.fault.began_here) {
        if (outage.group_down_since == forever) return forever;
        int const tries = outage.has_recovered ? 0 : std::clamp(local.fault.moves - 2, 0, 2);
        due = std::max(outage.group_down_since, outage.served_until) + pauses_between_tries.at(static_cast<std::size_t>(tries));
    }
    // systemd may begin the next start at once, so a request just after a failure cuts nothing off.
    bool const is_between_starts = due <= now.mono && now.mono < outage.failed_at + time_for_the_decision;
    return spares_starts(local) && !is_between_starts ? std::max(due, end_of_start(local)) : due;
}

void Reconciler::follow_outage(Now now, Local& local, Effects& out) const {
    Outage& outage = local.outage;
    bool const is_down = has_outages(local) && is_out_of_service(local);
    Stay const excuse = is_down ? excuse_for_outage(now, local) : Stay::none;
    outage.clock.run(now.mono, is_down && excuse == Stay::none);

    bool const keeps_crashing = has_outages(local) && now.mono < outage.crash_asks_until;
    if ((keeps_crashing || failover_due(now, local) <= now.mono) && !outage.asks_for_failover)
        note_followed_fault(now, local, cause_of_outage(local.message, outage), out);
    if (is_down && local.fault.lasts()) local.fault.in_place_until = now.mono + local.spec->restart.period;

    Instant const due = failover_due(now, local);  // A fault that has followed the group has other limits.
    bool const is_overdue = due <= now.mono;
    bool const asks = is_overdue || (keeps_crashing && !local.fault.lasts());
    if (!std::exchange(outage.asks_for_failover, asks) && asks) ask_for_failover(now, local, is_overdue, out);

    Instant const until = excuse == Stay::shared_change ? outage.broken_since + time_to_correct_a_change : due;
    Instant const next_change =
        earliest_after(now.mono, {until, outage.crash_asks_until, asks ? outage.failed_at + time_for_the_decision : forever,
                                  is_down && local.fault.lasts() ? now.mono + local.spec->restart.period / 2 : forever});
    outage.next_look = std::min(outage.clock.next_expiry(), next_change);
    Stay stay = local.fault.lasts() ? Stay::none : excuse;
    if (due != forever)
        stay = is_overdue || (local.restarts.gave_up() && !local.fault.lasts()) ? Stay::no_standby : Stay::short_outage;
    record_stay(now, outage, stay, until);
}

void Reconciler::ask_for_failover(Now now, Local& local, bool is_overdue, Effects& out) const {
    std::string const& why = cause_of_outage(local.message, local.outage);
    if (local.restarts.gave_up() && !local.fault.lasts()) return;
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
    return is_repeated_restart || has_followed ? Severity::info : local.severity_of(usual);
}

void Reconciler::begin_outage(Now now, Local& local, std::string const& why) {
    if (local.hold.runs_since != forever && (local.hold.has_passed_checks || has_served(now, local))) {
        local.outage.served_until = now.mono;
        local.outage.has_recovered = local.outage.has_recovered || local.hold.runs_since <= now.mono - outage_limit;
        local.outage.has_cut_start = false;
    }
    local.outage.failed_at = now.mono;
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
    if (std::exchange(local.outage.start_limit, forever) <= now.mono && !has_succeeded)
        local.outage.has_hung = local.outage.has_cut_start = true;
    if (!local.outage.follows_failure && (has_succeeded || !local.outage.follows_failover)) return;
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
        if (!is_urgent || !obeys_unit(*local.spec) || local.spec->written.stop) return std::nullopt;
        return time_without_progress;
    }
    if (kind == ActionKind::start) outage.start_began = now.mono;
    if (kind != ActionKind::start || !outage.follows_failure) return std::nullopt;
    outage.has_hung = false;
    Duration const left = outage_limit - outage.clock.total(now.mono);
    // A start that is cut short helps nobody unless the group then moves, so it happens once.
    bool const could_move = has_outages(local) && groups_[local.place].has_standby && left > Duration{0} && !spares_starts(local) &&
                            excuse_for_outage(now, local) == Stay::none;
    if (!could_move || !obeys_unit(*local.spec) || local.spec->written.start) return std::nullopt;
    outage.start_limit = now.mono + std::max(left, time_without_progress) - start_limit_tolerance;
    return std::max(left, time_without_progress);
}

}  // namespace clusterd
