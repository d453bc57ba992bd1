// Failures that are none: stops and restarts with systemctl (docs/internals/holds.md), and faults that no failover cures.
// A part of the reconciler.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/caused_event.hpp"
#include "clusterd/core/reconciler/reconciler.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration restart_pace_during_hold = std::chrono::seconds(2);
// A program that fails sooner cannot start at all, and is retried with growing delays.
constexpr Duration shortest_useful_run = std::chrono::seconds(1);
constexpr Duration shortest_serving_run = std::chrono::seconds(5);

// A try lasts for its pause, and then until a start has had its whole timeout.
int count_moves_in_a_row(std::vector<LedgerEntry> const& ledger, ResourceSpec const& resource) {
    std::int64_t const longest_try_ms = to_ms(2 * pauses_between_tries.back() + resource.online_timeout);
    int moves = 0;
    for (auto entry = ledger.rbegin(); entry != ledger.rend() && entry->resource == resource.name; ++entry) {
        if (entry != ledger.rbegin() && std::prev(entry)->wall_ms - entry->wall_ms > longest_try_ms) break;
        ++moves;
    }
    return moves;
}

}  // namespace

void Reconciler::follow_hold(Local& local, GroupDecision const& decided, bool is_mine, bool is_outdated) const {
    HoldState& state = local.hold;
    auto const found = decided.holds.find(local.spec->name);
    bool const has_hold = found != decided.holds.end();
    bool const keeps_stopped = has_hold && found->second.keeps_stopped();
    if (local.spec->traits.replicated) {
        state.is_vacant = has_hold && is_mine && !decided.held_offline.contains(local.spec->name);
        state.server_stays_stopped = keeps_stopped || is_outdated;
        return;
    }
    bool const is_owner = decided.owner == self_;
    if (!std::exchange(state.was_owner, is_owner) || !is_owner)
        state.unit_stays_stopped = local.state == ResourceState::online ? state.seen == Intervention::stopped : keeps_stopped;
    bool const start_is_ordered = has_hold && !keeps_stopped;
    if (!std::exchange(state.start_was_ordered, start_is_ordered) && start_is_ordered) state.unit_stays_stopped = false;
    if (state.unit_stays_stopped && !can_be_held(*local.spec)) state.unit_stays_stopped = false;
}

// What has failed during a hold gets a fresh start afterwards, and its checks get time to pass again.
void Reconciler::follow_holds(Now now, Group& group, GroupDecision const& decided, bool is_mine, bool is_outdated) {
    bool is_disturbed = false;
    for (Local* member : group.members) {
        follow_hold(*member, decided, is_mine, is_outdated);
        // A worker that keeps waiting for its RestartSec= must not excuse the group's servers for ever.
        bool const is_crashed_worker = obeys_unit(*member->spec) && member->spec->health.empty() && member->action == 0 &&
                                       member->hold.seen == Intervention::restarting && member->hold.runs_since == forever;
        is_disturbed = is_disturbed || (member->hold.disturbs_group() && member->spec->affects_group && !is_crashed_worker);
        bool const came_for_it = decided.owner == self_ && !decided.failovers.empty() && decided.failovers.back().from != self_ &&
                                 decided.failovers.back().resource == member->spec->name;
        member->fault.failover_wall_ms = came_for_it ? decided.failovers.back().wall_ms : 0;
        bool const has_returned = member->fault.began_here && member->fault.lasts();  // The ledger forgets its old entries.
        member->fault.began_here = came_for_it && std::ranges::any_of(decided.failovers, [&](LedgerEntry const& each) {
                                       return each.from == self_ && each.resource == member->spec->name &&
                                              member->fault.failover_wall_ms - each.wall_ms <=
                                                  to_ms(member->spec->restart.period + member->spec->online_timeout);
                                   });
        member->fault.moves = came_for_it ? count_moves_in_a_row(decided.failovers, *member->spec) : 0;
        member->fault.began_here = member->fault.began_here || member->fault.moves > 2 || has_returned;
        member->fault.has_served = member->fault.has_served && came_for_it;
        if (decided.owner != self_ || now.mono >= member->fault.in_place_until) member->fault.in_place_until = long_ago;
    }
    follow_full_filesystems(now, group);
    if (!std::exchange(group.is_disturbed, is_disturbed) || is_disturbed) return;
    for (Local* member : group.members) give_fresh_start(now, *member);
}

void Reconciler::follow_full_filesystems(Now now, Group const& group) {
    std::set<Local const*> users;
    for (Local const* member : group.members)
        if (member->hold.seen == Intervention::full) users.insert(member->dependents.begin(), member->dependents.end());
    for (Local* member : group.members)
        if (std::exchange(member->hold.rests_on_full_filesystem, users.contains(member)) && !users.contains(member))
            give_fresh_start(now, *member);
}

void Reconciler::give_fresh_start(Now now, Local& local) {
    if (local.state == ResourceState::online && !is_foundation(*local.spec))
        local.health.begin_start_periods(now.mono, local.spec->health);
    if (std::exchange(local.failed_during_hold, false)) local.restarts.delay_start(long_ago);
}

// False for a crash, which has no excuse.
bool Reconciler::take_failed_restart(Now now, Local& local, event::ResourceChanged const& broken, Effects& out) {
    local.outage.follows_upgrade = broken.intervention == Intervention::broken_after_upgrade;
    if (local.hold.seen == Intervention::broken) return true;
    if (local.outage.follows_failure || (local.hold.seen == Intervention::none && has_served(now, local))) return false;
    local.outage.broken_since = std::min(local.outage.broken_since, now.mono);
    local.outage.last_failure = broken.message;
    have_equal_files_.erase(local.group->name);
    out.push_back(caused_by(broken.message, record_of(Severity::error, EventKind::restarts_used_up,
                                                      reasons::start_failed_after_change(broken.message), subject(local))));
    return true;
}

void Reconciler::take_intervention(Now now, Local& local, Intervention seen) {
    if (local.hold.seen == Intervention::none && has_served(now, local)) local.outage.broken_since = forever;
    local.outage.makes_progress = seen == Intervention::recovering;
    if (local.outage.makes_progress) seen = Intervention::restarting;
    if (is_failed_restart(seen)) seen = Intervention::broken;
    if (seen != Intervention::restarting) local.outage.follows_failure = false;
    local.hold.is_disabled = seen == Intervention::disabled;
    if (local.hold.is_disabled) seen = Intervention::stopped;
    local.hold.retry_is_due = false;
    Intervention const before = std::exchange(local.hold.seen, seen);
    if (seen == Intervention::none && (before != seen || local.hold.runs_since == forever)) {
        local.hold.runs_since = now.mono;
        local.hold.has_passed_checks = false;
    }
    bool const is_news = !std::exchange(local.hold.starts_held, false) && seen != before;
    if (is_news || seen != Intervention::stopped) local.hold.unit_stays_stopped = seen == Intervention::stopped;
    if (before != Intervention::none && seen == Intervention::none) local.health.begin_start_periods(now.mono, local.spec->health);
}

bool Reconciler::has_served(Now now, Local const& local) {
    return local.hold.runs_since <= now.mono - shortest_serving_run && (local.hold.has_passed_checks || local.spec->health.empty());
}

// While the service serves between systemd's restarts, they only count as crashes. The others also use up our own restarts.
void Reconciler::take_crash(Now now, Local& local, event::ResourceChanged const& ended, Effects& out) {
    if (local.state != ResourceState::online) return;
    std::string const& why = ended.message;
    auto const is_worked_on = [&local](Local const* other) {
        bool const has_crashed = other->hold.seen == Intervention::restarting && other->hold.runs_since == forever;
        return other != &local && other->spec->affects_group && other->hold.disturbs_group() && !has_crashed;
    };
    Group& group = groups_[local.place];
    group.is_disturbed = std::ranges::any_of(group.members, is_worked_on);
    bool const is_free = has_served(now, local);
    local.fault.has_served = local.fault.has_served || is_free || local.hold.has_passed_checks;
    begin_outage(now, local, why);
    local.hold.runs_since = forever;
    if (local.fault.lasts()) local.fault.in_place_until = now.mono + local.spec->restart.period;
    if (local.hands_off || local.fault.lasts() || is_excused(local)) return;
    if (ended.intervention == Intervention::crashed) count_crash(now, local);
    if (!is_free && !local.restarts.has_restart_left(local.spec->restart)) return failed(now, local, why, true, out);
    if (!is_free) local.restarts.restart(now.mono, local.spec->restart);
    out.push_back(caused_by(why, record_of(severity_of_failure(now, local, Severity::warning), EventKind::restarted,
                                           reasons::restarted_by_systemd(why), subject(local))));
}

// Clients are waiting for a stop that follows a failure.
bool Reconciler::is_patient(Local const& local, ActionKind kind) const {
    if (!obeys_unit(*local.spec)) return false;
    if (kind == ActionKind::start) return !local.spec->written.start;
    Group const& group = groups_[local.place];
    auto const is_in_trouble = [](Local const* member) {
        return member->is_needed() &&
               (member->restarts.gave_up() || member->outage.asks_for_failover || shown_obstacle(*member) != nullptr);
    };
    return kind == ActionKind::stop && !local.spec->written.stop && local.state == ResourceState::online && local.founded &&
           under_.may_run && !storage_trouble(local, &StorageTrouble::hurries_stops) &&
           std::ranges::none_of(group.members, is_in_trouble);
}

// The resource stays online meanwhile, so that its dependents keep running.
void Reconciler::start_held_unit(Local& local, Rights const& rights, Effects& out) {
    if (!rights.may_start || !local.wanted || local.maintained || !needs_met(local)) return;
    local.action = next_action_++;
    local.kind = ActionKind::start;
    if (std::exchange(local.hold.seen, Intervention::restarting) == Intervention::broken) local.but = local.message = "";
    out.push_back(effect::ResourceAction{ActionKind::start, local.spec->name, local.action, local.spec->online_timeout, false,
                                         is_patient(local, ActionKind::start)});
}

bool Reconciler::lacks_space(Local const& local) {
    return local.hold.rests_on_full_filesystem && local.outage.names_lack_of_space;
}

bool Reconciler::is_excused(Local const& local) const {
    if (is_foundation(*local.spec)) return local.hold.is_vacant;
    Group const& group = groups_[local.place];
    auto const is_disturbed = [this](std::optional<std::size_t> place) { return place && groups_[*place].is_disturbed; };
    return lacks_space(local) || group.is_disturbed || is_disturbed(group.after) || is_disturbed(group.with);
}

bool Reconciler::restarts_without_counting(Now now, Local& local, std::string const& why, bool was_online, Effects& out) const {
    if (is_excused(local)) {
        local.restarts.delay_start(now.mono + restart_pace_during_hold);
        auto const reason = lacks_space(local) ? reasons::failure_on_full_filesystem : reasons::failure_during_hold;
        if (!std::exchange(local.failed_during_hold, true))
            out.push_back(record_of(Severity::info, EventKind::note, reason(why), subject(local)));
        return true;
    }
    if (!local.fault.lasts()) return false;
    local.fault.in_place_until = now.mono + local.spec->restart.period;
    return was_online && now.mono - local.restarts.online_since() >= shortest_useful_run;
}

// Called when the restarts are used up. A much later failure may have a new cause, which a failover could cure.
void Reconciler::note_followed_fault(Now now, Local& local, std::string const& why, Effects& out) const {
    ResourceSpec const& spec = *local.spec;
    std::int64_t const since = local.fault.failover_wall_ms;
    // A path to a disk or a network is a matter of one node, which may be repaired at any time.
    bool const stays_by_default = !spec.attributes.contains("fault-follows") && !spec.traits.floating_address &&
                                  !spec.traits.uses_block_device() && !spec.traits.copied;
    if (since == 0 || local.fault.lasts() || !(stays_with_its_fault(spec) || stays_by_default)) return;
    if (now.wall_ms - since > to_ms(spec.restart.period + spec.online_timeout)) return;
    // A service that is down on both nodes goes back to where somebody may be correcting it.
    if (!local.fault.began_here && !local.fault.has_served) return;
    local.fault.in_place_until = now.mono + spec.restart.period;
    out.push_back(caused_by(why, record_of(severity_of_failure(now, local, Severity::error), EventKind::restarts_used_up,
                                           reasons::fault_followed_group(why), subject(local))));
}

}  // namespace clusterd
