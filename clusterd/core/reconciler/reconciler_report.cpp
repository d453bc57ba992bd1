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
    due_.insert(l.place);
    untold_.insert(l.place);
    look_over(now, l.place);
}

void Reconciler::look_over(Now now, std::size_t place) {
    Group const& g = groups_[place];
    Glance& glance = glances_[place];
    auto const any = [&g](auto const& is) { return std::any_of(g.members.begin(), g.members.end(), is) ? std::size_t{1} : std::size_t{0}; };
    sum_.take(glance.sum);
    glance.sum = {.running = any([](Local const* l) { return active(l->state) || !is_idle(*l); }),
                  .known = any([](Local const* l) { return active(l->state) && l->state != ResourceState::unknown; }),
                  .online = any([](Local const* l) { return l->state == ResourceState::online && !l->ahead; }),
                  .unstoppable = any([](Local const* l) { return l->kills > 1; })};
    sum_.add(glance.sum);
    glance.goes = on_its_way(g);
    glance.begun = begun(g);
    glance.look = wakeup(now, g);
    if (glance.look == forever) wakes_.erase(place);
    else wakes_[place] = glance.look;
    auto const later = [&](Instant at) {
        if (at > now.mono) glance.look = std::min(glance.look, at);
    };
    for (Local const* l : g.members) {  // what no effect follows from, but is counted and told
        if (!l->restarts.empty()) later(l->restarts.front() + l->spec->restart.period);
        if (l->backoff.count() != 0 && l->state == ResourceState::online) later(l->online_since + l->spec->restart.period);
    }
    look_at_ = std::min(look_at_, glance.look);
}

Instant Reconciler::wakeup(Now now, Group const& g) {
    Instant at = g.stays_until > now.mono ? g.stays_until : forever;
    if (g.leave_at > now.mono) at = std::min(at, g.leave_at);
    for (Local const* l : g.members) {
        if (Instant const recheck = next_recheck(*l); recheck > now.mono) at = std::min(at, recheck);
        if (l->repair.pending() && l->action == 0 && l->repair.due > now.mono) at = std::min(at, l->repair.due);
        if (l->gave_up && l->retry_at > now.mono) at = std::min(at, l->retry_at);
        bool const waits = l->action == 0 && l->not_before > long_ago &&
                           (l->state == ResourceState::unknown || l->state == ResourceState::failed || (l->hands_off && l->state == ResourceState::offline));
        if (waits && l->not_before > now.mono) at = std::min(at, l->not_before);
        if (l->action == 0 && l->state == ResourceState::offline && l->wanted && l->start_after > now.mono) at = std::min(at, l->start_after);
    }
    return at;
}

Instant Reconciler::next_wakeup(Now now) const {
    Instant at = forever;
    if (ordered_)
        for (Group const& g : groups_)
            if (g.yields_until > now.mono) at = std::min(at, g.yields_until);
    for (auto const& [place, wakes] : wakes_) at = std::min(at, wakes > now.mono ? wakes : wakeup(now, groups_[place]));  // past: in an emergency nothing is looked at
    return at;
}

std::string Reconciler::unstoppable(GroupSpec const& g) const {
    for (auto const& own : groups_)
        for (Local const* l : own.members)
            if (l->kills > 1 && own.spec->name == g.name) return l->spec->name;
    return {};
}

// ---- the report -----------------------------------------------------------------------------------------------------------------

Health Reconciler::health_of(Local const& l) const {
    if (l.state == ResourceState::online && (shown_obstacle(l) || l.repair.pending())) return Health::degraded;
    Health const otherwise = l.but.empty() ? Health::none : Health::degraded;
    if (!l.checks_run) return otherwise;
    for (auto h : {Health::failed, Health::degraded, Health::unknown, Health::ok})
        if (std::find(l.health.begin(), l.health.end(), h) != l.health.end()) return h == Health::ok && !l.but.empty() ? otherwise : h;
    return otherwise;
}

// A resource whose restarts are used up is failed for everyone who looks, though it was cleaned up.
ResourceState Reconciler::shown_state(Local const& l) const {
    return (l.gave_up || l.failed_ahead) && l.state == ResourceState::offline ? ResourceState::failed : l.state;
}

bool Reconciler::refresh_report(Now now, DecisionId under, bool leaving, bool giving_up) {
    bool changed = false;
    auto const put = [&changed](auto& field, auto const& value) {
        if (field == value) return;
        field = value;
        changed = true;
    };
    put(report_.node, self_);
    put(report_.incarnation, incarnation_);
    put(report_.under, under);
    put(report_.leaving, leaving);
    put(report_.giving_up, giving_up);
    bool any = changed || reshaped_;
    news_ = {};
    news_.whole = std::exchange(reshaped_, false);
    news_.after = report_.sequence;
    for (std::size_t const place : std::exchange(untold_, {})) {
        Group const& g = groups_[place];
        std::string const* gave_up = nullptr;  // the first by name
        for (Local const* l : g.members) {
            changed = false;
            ResourceReport& e = *l->told;
            put(e.state, shown_state(*l));
            put(e.stopped, l->state == ResourceState::offline && is_idle(*l));
            put(e.health, health_of(*l));
            put(e.since_wall_ms, l->since_wall_ms);
            put(e.restarts_in_window, static_cast<int>(l->restarts.size()));
            put(e.retry_wall_ms, l->retry_wall_ms);
            std::string const* const obstacle = l->gave_up ? nullptr : shown_obstacle(*l);
            put(e.blocked, obstacle != nullptr);
            put(e.message, obstacle ? *obstacle : l->repair.pending() ? l->repair.cause : !l->waits.empty() ? l->waits : l->message.empty() ? l->but : l->message);
            if (changed) news_.resources.push_back(&l->spec->name);
            if (l->gave_up && l->spec->affects_group && (!gave_up || l->spec->name < *gave_up)) gave_up = &l->spec->name;
        }
        if (g.leaves_for && g.leaves_for->told->blocked) gave_up = &g.leaves_for->spec->name;
        changed = !gave_up && report_.failed_groups.erase(g.spec->name) != 0;
        if (gave_up) put(report_.failed_groups[g.spec->name], *gave_up);
        any = any || changed || !news_.resources.empty();
    }
    if (any) report_.sequence = std::max(report_.sequence + 1, static_cast<std::uint64_t>(now.mono.ns));
    return any;
}

SyncMessage Reconciler::told() const {
    if (news_.whole) return report_;
    Report const& r = report_;
    ReportChange change{news_.after, {r.node, r.incarnation, r.sequence, r.under, r.leaving, r.giving_up, {}, r.failed_groups}};
    for (std::string const* name : news_.resources) change.news.resources.emplace(*name, r.resources.at(*name));
    return change;
}

std::string const* Reconciler::group_of(std::string const& resource) const {
    auto const it = locals_.find(resource);
    return it == locals_.end() ? nullptr : &it->second.group->name;
}

}  // namespace clusterd
