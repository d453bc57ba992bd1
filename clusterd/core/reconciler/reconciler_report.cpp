// What the reconciler knows of its groups at a glance, and what it says of its resources: the report. A part of the reconciler.
//
// A node takes a step at every heartbeat, and there may be thousands of resources. So each group is looked over only when something of it has
// changed, and every question that is asked at each step is answered by what was found then.
#include "clusterd/core/reconciler/reconciler.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

namespace {
bool active(ResourceState s) { return s != ResourceState::offline; }
}  // namespace

void Reconciler::touched(Now now, Local const& l) {
    agenda_.mark_changed(l.place);
    look_over(now, l.place);
}

void Reconciler::look_over(Now now, std::size_t place) {
    Group const& g = groups_[place];
    Glance& glance = glances_[place];
    auto const any = [&g](auto const& is) { return std::any_of(g.members.begin(), g.members.end(), is) ? std::size_t{1} : std::size_t{0}; };
    sum_.take(glance.sum);
    glance.sum = {.running = any([](Local const* l) { return active(l->state) || !is_idle(*l); }),
                  .known = any([](Local const* l) { return active(l->state) && l->state != ResourceState::unknown; }),
                  .online = any([](Local const* l) { return l->state == ResourceState::online && !l->warm.ahead() && !l->clone && !l->warm.finishing(); }),
                  .unstoppable = any([](Local const* l) { return l->attempts.unstoppable(); })};
    sum_.add(glance.sum);
    glance.goes = on_its_way(g);
    glance.begun = begun(g);
    if (g.checks) g.checks->observe(now.mono, presence_of(g));
    Instant expiry = forever;  // what no effect follows from, but is counted and told
    for (Local const* l : g.members)
        expiry = std::min(expiry, l->restarts.next_expiry(now.mono, l->spec->restart, l->state == ResourceState::online));
    agenda_.schedule(place, wakeup(now, g), expiry);
}

Instant Reconciler::wakeup(Now now, Group const& g) {
    Instant at = g.stays_until > now.mono ? g.stays_until : forever;
    if (g.finishing.until > now.mono) at = std::min(at, g.finishing.until);
    if (g.leave_at > now.mono) at = std::min(at, g.leave_at);
    if (g.checks && g.checks->next_wakeup() > now.mono) at = std::min(at, g.checks->next_wakeup());
    for (Local const* l : g.members) {
        if (Instant const recheck = next_recheck(*l); recheck > now.mono) at = std::min(at, recheck);
        if (Instant const proven = earliest_end_of_probation(*l); proven > now.mono) at = std::min(at, proven);
        if (l->repair.pending() && l->action == 0 && l->repair.due > now.mono) at = std::min(at, l->repair.due);
        if (l->restarts.retry_at() > now.mono) at = std::min(at, l->restarts.retry_at());
        if (l->outage.next_look > now.mono) at = std::min(at, l->outage.next_look);
        if (l->fault.in_place_until > now.mono) at = std::min(at, l->fault.in_place_until);
        bool const waits = l->action == 0 && l->attempts.not_before() > long_ago &&
                           (l->state == ResourceState::unknown || l->state == ResourceState::failed || (l->hands_off && l->state == ResourceState::offline));
        if (waits && l->attempts.not_before() > now.mono) at = std::min(at, l->attempts.not_before());
        if (l->action == 0 && l->state == ResourceState::offline && l->wanted && l->restarts.start_after() > now.mono) at = std::min(at, l->restarts.start_after());
    }
    return at;
}

Instant Reconciler::next_wakeup(Now now) const {
    Instant at = slices_.next_wakeup(now.mono);
    if (ordered_)
        for (Group const& g : groups_)
            for (Instant const until : {g.yields_until, g.awaits_checks_until})
                if (until > now.mono) at = std::min(at, until);
    for (auto const& [place, wakes] : agenda_.wakeups()) at = std::min(at, wakes > now.mono ? wakes : wakeup(now, groups_[place]));  // past: in an emergency nothing is looked at
    return at;
}

std::string Reconciler::unstoppable(GroupSpec const& g) const {
    for (auto const& own : groups_)
        for (Local const* l : own.members)
            if (l->attempts.unstoppable() && own.spec->name == g.name) return l->spec->name;
    return {};
}

// ---- the report -----------------------------------------------------------------------------------------------------------------

Health Reconciler::health_of(Local const& l) {
    if (l.hold.seen == Intervention::unusable) return Health::failed;
    if (l.state == ResourceState::online && (shown_obstacle(l) || l.repair.pending())) return Health::degraded;
    Health const checked = l.health.worst();
    return !l.but.empty() && (checked == Health::ok || checked == Health::none) ? Health::degraded : checked;
}

// A resource whose restarts are used up is failed for everyone who looks, though it was cleaned up.
ResourceState Reconciler::shown_state(Local const& l) {
    if (l.hold.seen == Intervention::broken) return ResourceState::failed;
    if (l.hold.seen != Intervention::none && !l.hold.has_shared_fault()) return l.hold.seen == Intervention::stopped ? ResourceState::offline : ResourceState::online_pending;
    return (l.restarts.gave_up() || l.warm.failed_ahead()) && l.state == ResourceState::offline ? ResourceState::failed : l.state;
}

ResourceReport Reconciler::report_of(Local const& l) {
    std::string const* const obstacle = l.restarts.gave_up() ? nullptr : shown_obstacle(l);
    std::string const& own_message = l.message.empty() ? l.but : l.message;
    return {.state = shown_state(l),
            .stopped = l.state == ResourceState::offline && is_idle(l),
            .health = health_of(l),
            .since_wall_ms = l.since_wall_ms,
            .restarts_in_window = l.restarts.used(),
            .retry_wall_ms = l.restarts.retry_wall_ms(),
            .message = obstacle ? *obstacle : l.repair.pending() ? l.repair.cause : l.waits ? text_of(l.waits) : l.start_due ? text_of(l.held) : own_message,
            .blocked = obstacle != nullptr,
            .probation = l.probation,
            .held = l.hold.unit_stays_stopped && l.hold.was_owner,
            .fault_follows = l.fault.lasts(),
            .disabled = l.hold.is_disabled && l.hold.unit_stays_stopped,
            .shared_fault = l.hold.seen == Intervention::unusable,
            .crashes = l.outage.clock.crashes(),
            .stay = l.outage.stay,
            .stays_until_wall_ms = l.outage.stays_until_wall_ms};
}

bool Reconciler::refresh_report(Now now, DecisionId under, bool leaving, bool giving_up) {
    report_.begin_update(under, leaving, giving_up);
    for (std::size_t const place : agenda_.take_unreported()) {
        Group const& g = groups_[place];
        std::string const* gave_up = nullptr;  // the first by name
        for (Local const* l : g.members) {
            report_.set_resource(l->told, l->spec->name, report_of(*l));
            bool const has_no_restart_left = l->restarts.gave_up() && l->is_needed() && !l->fault.lasts() && !is_excused(*l);
            if ((has_no_restart_left || l->outage.asks_for_failover) && (!gave_up || l->spec->name < *gave_up)) gave_up = &l->spec->name;
        }
        if (g.leaves_for && g.leaves_for->told.value().blocked) gave_up = &g.leaves_for->spec->name;
        report_.set_failed_group(g.spec->name, gave_up);
        if (g.checks) report_.set_group_checks(g.spec->name, g.checks->results());
    }
    return report_.finish_update(now.mono);
}

BrokenInvariant Reconciler::broken_invariant() const {
    CLUSTERD_INVARIANT(glances_.size() == groups_.size());
    CLUSTERD_INVARIANT(report().resources.size() == locals_.size());
    Glance::Sum sum;
    for (Glance const& glance : glances_) sum.add(glance.sum);
    CLUSTERD_INVARIANT(sum == sum_);
    for (auto const& [name, l] : locals_)
        if (BrokenInvariant const broken = l.broken_invariant()) return broken;
    if (BrokenInvariant const broken = agenda_.broken_invariant()) return broken;
    return report_.broken_invariant();
}

std::string const* Reconciler::group_of(std::string const& resource) const {
    auto const it = locals_.find(resource);
    return it == locals_.end() ? nullptr : &it->second.group->name;
}

}  // namespace clusterd
