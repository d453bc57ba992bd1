#include "clusterd/core/reconciler/reconciler.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/warm.hpp"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <unordered_set>
#include <utility>

namespace clusterd {

namespace {
constexpr Duration kill_timeout = std::chrono::seconds(10);

bool active(ResourceState s) { return s != ResourceState::offline; }
}  // namespace

bool Reconciler::quiet(std::set<std::string> const& resources) const {
    return std::all_of(resources.begin(), resources.end(), [this](std::string const& name) {
        auto const it = locals_.find(name);
        return it == locals_.end() || (it->second.state == ResourceState::offline && is_idle(it->second));
    });
}

bool Reconciler::may_be_running(std::string const& resource) const {
    return !quiet({resource}) && (inherited_ || locals_.at(resource).was_used);
}

// ---- what is wanted here -------------------------------------------------------------------------------------------------------

bool Reconciler::group_is_mine(GroupSpec const& g, Rights const& rights, Decision const* decision, GroupDecision const* d) const {
    if (!rights.may_run || !d) return false;
    if (!owns(g.name, *d) || d->draining_to.value_or(self_) != self_ || !d->wanted_online) return false;
    if (rights.leaving_now || (rights.peer_takes && !possible_now(g, *decision, other(self_)))) return false;
    // The files of a held database may be in the middle of a restore. follow_hold() keeps its server stopped.
    ResourceSpec const* const database = d->holds.empty() ? nullptr : replicated_resource(g);
    return !(database && d->holds.contains(database->name) ? old_storage : old_copy)(g, *decision, self_);
}

void Reconciler::mark_wanted(Now now, Group& g, Rights const& rights, Decision const* decision, GroupDecision const* d, std::set<std::string> const& making_way) {
    bool const mine = group_is_mine(*g.spec, rights, decision, d), stays = stays_yet(now, g, rights, d);
    bool const soon = comes(*g.spec, rights, decision, d), finishes = g.finishing.phase == Finishing::Phase::serving && !mine;
    bool const clones = clones_run_here(rights, d) || finishes;
    g.is_mine = mine;
    if (d) follow_holds(now, g, *d, mine, !d->holds.empty() && old_copy(*g.spec, *decision, self_));
    g.moves_here = d && d->draining_to == self_;
    bool any_clone = false;
    for (Local* l : g.members) {
        bool const serves = l->state == ResourceState::online || l->state == ResourceState::unknown;
        any_clone = any_clone || l->clone;
        if (!soon && l->warm.failed_ahead() && l->state == ResourceState::offline) l->message.clear();
        if (l->clone) l->warm.follow_group();
        else if (soon) l->warm.group_is_arriving();
        else if (stays && serves) l->warm.stay_for_peer();
        else if (finishes && serves && l->warm.is_warm()) l->warm.stay_for_connections();
        else l->warm.follow_group();
        l->wanted = (mine || l->warm.ahead() || l->warm.staying() || (l->clone && (clones || stays))) && l->spec->possible[at(self_)] && !l->restarts.gave_up() && !d->held_offline.contains(l->spec->name) && !making_way.contains(l->spec->name) && !l->hold.server_stays_stopped;
        l->hold.is_vacant = l->hold.is_vacant && !making_way.contains(l->spec->name);
    }
    // What needs something that isn't wanted isn't wanted either.
    for (bool shrank = mine || soon || stays || any_clone; shrank;) {
        shrank = false;
        for (Local* l : g.members) {
            if (!l->wanted || l->warm.finishing() || can_stay(*l, [l](Local const& n) { return n.wanted || n.hold.is_vacant || (l->warm.ahead() && !n.warm.is_warm()); })) continue;
            l->wanted = false;
            shrank = true;
        }
    }
}

void Reconciler::forgive(Local& l) {
    l.restarts.forgive();
    l.fault.in_place_until = long_ago;
    l.outage = {.follows_failure = l.outage.follows_failure, .follows_upgrade = l.outage.follows_upgrade, .broken_since = l.outage.broken_since, .last_failure = l.outage.last_failure};
    l.repair.recent.clear();
    l.waiting.confirmed = l.waiting.holds_start = false;
}

void Reconciler::take_orders(Now now, Local& l, GroupDecision const& d, bool mine, Effects& out) {
    OperatorOrders::Due const due = l.orders.take(d, l.spec->name);
    if (due.reset) {
        l.hold.retry_is_due = l.hold.seen == Intervention::broken;
        forgive(l);
        if (l.state == ResourceState::offline) l.message.clear();
    }
    if (due.fail && mine && l.state == ResourceState::online) failed(now, l, text_of(reasons::resource_failed_by_operator()), true, out);
}

// What leaves its window, and what is given up no longer.
void Reconciler::count_time(Now now, Local& l, GroupDecision const* d, Effects& out) {
    ResourceSpec const& r = *l.spec;
    l.restarts.expire(now.mono, r.restart, l.state == ResourceState::online);
    if (!l.restarts.gave_up()) return;
    bool const asked_for = d && (owns(l.group->name, *d) || l.clone) && d->wanted_online && !d->held_offline.contains(r.name);
    if (!asked_for) {  // another's now, or ordered offline: a fresh start if it comes back
        l.restarts.cancel_retry();
        if (l.state == ResourceState::offline) l.message.clear();
    } else if (now.mono >= l.restarts.retry_at()) {
        if (l.restarts.retry() && !l.fault.lasts()) out.push_back(record_of(Severity::info, EventKind::retried, reasons::resource_retried(), subject(l)));
    }
}

bool Reconciler::hold_start(Now now, std::string const& resource, Reason const& why) {
    Local& l = locals_.at(resource);
    if (std::exchange(l.held, why) == why) return false;
    touched(now, l);
    return true;
}

void Reconciler::fail_held_start(Now now, std::string const& resource, std::string const& why, bool restart_here, Effects& out) {
    Local& l = locals_.at(resource);
    failed(now, l, why, restart_here, out);
    touched(now, l);
}

void Reconciler::look_at_all() { agenda_.mark_all_changed(); }

void Reconciler::let_go(std::set<std::string> const& groups) {
    std::unordered_set<std::string_view> news;  // mostly one, of a thousand
    std::set_symmetric_difference(groups.begin(), groups.end(), let_go_.begin(), let_go_.end(), std::inserter(news, news.end()));
    for (std::size_t i = 0; i < groups_.size() && !news.empty(); ++i)
        if (news.erase(groups_[i].spec->name) != 0) agenda_.mark_changed(i);
    let_go_ = groups;
}

void Reconciler::follow(Decision const& before, Decision const& next) {
    if (under_.decision != &before || under_.id != before.id || before.making_way != next.making_way || before.old_copies != next.old_copies || before.copies != next.copies || before.config != next.config) return;  // then all are looked at
    for (std::size_t i = 0; i < groups_.size(); ++i) {
        auto const was = before.groups.find(groups_[i].spec->name), is = next.groups.find(groups_[i].spec->name);
        bool const both = was != before.groups.end() && is != next.groups.end();
        if (!both || was->second != is->second) agenda_.mark_changed(i);
    }
    under_.decision = &next;
    under_.id = next.id;
}

// Those whose time has come; and all, where what counts for all is another.
void Reconciler::find_due(Now now, Rights const& rights, Decision const* decision) {
    Under const under{decision, decision ? decision->id : DecisionId{}, rights.may_run, rights.may_start, rights.leaving_now, rights.peer_takes, rights.networks_down};
    if (under != std::exchange(under_, under)) look_at_all();
    agenda_.begin_round(now.mono);
    if (slices_.advance(now.mono)) resume_postponed_groups();
}

// Only as many groups as one slice can serve become due, because each due group is examined again.
void Reconciler::resume_postponed_groups() {
    std::size_t resources = 0;
    for (std::size_t const place : slices_.postponed()) {
        if (resources >= slices_.limit()) return;
        resources += groups_[place].members.size();
        agenda_.make_due(place);
    }
}

// Without a permit, a group that may be running is never postponed, because its stops are urgent. A group with a replicated
// resource is never postponed either, because Copies needs a current start_is_due() in every round.
bool Reconciler::postpones(std::size_t place) {
    auto const replicated = [](Local const* l) { return l->spec->traits.replicated; };
    bool const must_stop = !under_.may_run && (inherited_ || glances_[place].sum.known != 0);
    bool const waits = slices_.is_full() && !must_stop && std::ranges::none_of(groups_[place].members, replicated);
    if (waits) slices_.postpone(place);
    else slices_.resume(place);
    return waits;
}

void Reconciler::reconcile(Now now, Rights const& rights, Decision const* decision, std::set<std::string> const& making_way, Effects& out) {
    find_due(now, rights, decision);
    for (Effect& end : std::exchange(finishing_ends_, {})) out.push_back(std::move(end));
    Report const* const obstacles = report_with_obstacles(rights.peer);
    std::set<std::size_t> again;  // something was begun there, and what follows from that is seen by the next look
    for (std::size_t const i : agenda_.due()) {
        Group& g = groups_[i];
        std::size_t const before = out.size();
        GroupDecision const* d = nullptr;
        if (decision) {
            auto const it = decision->groups.find(g.spec->name);
            if (it != decision->groups.end()) d = &it->second;
        }
        for (Local* l : g.members) {
            if (d) take_orders(now, *l, *d, d->owner == self_, out);
            count_time(now, *l, d, out);
        }
        follow_finishing(now, g, rights, d, making_way, out);
        mark_wanted(now, g, rights, decision, d, making_way);
        if (d) follow_probation(now, g, *d);
        bool const staying = g.stays_until != forever && g.stays_until != long_ago;
        for (Local* l : g.members) l->maintained = d && d->maintenance_until != 0, l->hands_off = hands_off(rights, d, l->clone && d ? d->owner : self_);
        for (Local* l : g.members)
            if (l->hold.is_vacant) l->maintained = l->hands_off = false;  // Its unit must work during maintenance too.
        bool const blocked = weigh_obstacles(now, g, rights, obstacles, d, out);
        agenda_.set_watched(i, staying || blocked || g.finishing.has_begun());
        if (ordered_) look_over(now, i);
        if (out.size() != before) again.insert(i);
    }
    if (ordered_) order_groups(now, rights, decision);
    for (std::size_t const i : agenda_.due()) {
        Group const& g = groups_[i];
        std::size_t const before = out.size();
        mark_founded(g);
        if (!postpones(i))
            for (Local* l : g.members) drive(now, *l, rights, out);
        slices_.count(out.size() - before);
        follow_outages(now, groups_[i], rights, decision, out);
        look_over(now, i);
        if (out.size() != before) again.insert(i);
    }
    agenda_.finish_round(std::move(again));
}

// What takes everything away from a node also takes this: a permit that ends, a clean stop, a move.
bool Reconciler::hands_off(Rights const& rights, GroupDecision const* d, NodeIndex self) {
    return d && d->maintenance_until != 0 && d->owner == self && !d->draining_to && rights.may_run && !rights.leaving_now && !rights.peer_takes;
}

void Reconciler::look_only(Now now, Local& l, Effects& out) {
    if (l.state == ResourceState::online) return run_checks(l, l.hold.seen == Intervention::none, out);
    if (now.mono < l.attempts.not_before()) return;
    l.attempts.hold_until(now.mono + look_pace);
    act(now, l, ActionKind::probe, out);
}

bool Reconciler::needs_met(Local const& l) const {
    auto const is_not_awaited = [&l](Local const& n) { return l.spec->traits.floating_address && n.spec->traits.only_delays_address && (!n.wanted || n.waiting.holds_start); };
    return l.founded && fulfilled(l.needs, [&](Local const& n) { return is_not_awaited(n) || (n.state == ResourceState::online && !n.repair.pending()) || n.hold.is_vacant || (l.warm.ahead() && !n.warm.is_warm()); });
}

// All that rests on what is gone, however far above it: the topmost goes first, so each must know, not only the next one.
void Reconciler::mark_founded(Group const& g) {
    bool all_online = true;
    for (Local* l : g.members) {
        l->founded = true;
        all_online = all_online && l->state == ResourceState::online;
    }
    for (bool shrank = !all_online; shrank;) {
        shrank = false;
        for (Local* l : g.members) {
            bool const stands = can_stay(*l, [l](Local const& n) { return (l->warm.is_warm() && !n.warm.is_warm()) || (n.founded && (n.state == ResourceState::online || n.state == ResourceState::unknown || n.hold.is_vacant)); });
            if (!l->founded || stands) continue;
            l->founded = false;
            shrank = true;
        }
    }
}

// An address that is to go as well goes first, so that its clients wait instead of meeting an error.
bool Reconciler::loses_ground(Local const& dependent, Local const& leaving) {
    auto const still_there = [&leaving](Local const& n) { return &n != &leaving && n.state == ResourceState::online; };
    if (dependent.warm.is_warm() && !leaving.warm.is_warm()) return false;
    return !(dependent.wanted && dependent.founded ? can_stay(dependent, still_there) : fulfilled(dependent.needs, still_there));
}

// Nothing that can't be without this one is there any more.
bool Reconciler::dependents_stopped(Local const& l) const {
    if (l.hold.is_vacant && l.founded) return true;
    return std::none_of(l.dependents.begin(), l.dependents.end(), [&](Local const* d) {
        return active(d->state) && loses_ground(*d, l);  // one that isn't found out yet may be there
    });
}

// Something is online that was started on an earlier run of this one, and is to go for that: were this one started now, it would stay. Where what is above it
// can't be killed, it never goes, and isn't waited for.
bool Reconciler::bears_what_is_to_go(Local const& l) const {
    if (l.hold.is_vacant) return false;
    return std::none_of(l.dependents.begin(), l.dependents.end(), [](Local const* d) { return d->attempts.unstoppable(); }) &&
           std::any_of(l.dependents.begin(), l.dependents.end(), [&](Local const* d) { return d->state == ResourceState::online && loses_ground(*d, l); });
}

// One resource, one step towards what is wanted.
void Reconciler::drive(Now now, Local& l, Rights const& rights, Effects& out) {
    l.start_due = false;
    if (l.action != 0) return;
    if (l.repair.pending()) drive_repair(now, l, rights, out);
    if (l.repair.pending()) return;
    if (l.hands_off) return look_only(now, l, out);
    switch (l.state) {
    case ResourceState::unknown:
        if (now.mono >= l.attempts.not_before()) act(now, l, ActionKind::probe, out);
        break;
    case ResourceState::online:
        if (!(l.wanted && l.founded) && dependents_stopped(l) && !outlives(l)) act(now, l, ActionKind::stop, out);
        else if (l.hold.start_is_due()) start_held_unit(l, rights, out);
        else run_checks(l, is_to_be_checked(l), out);  // they run already, unless a new configuration has brought the first
        break;
    case ResourceState::failed:
        if (now.mono < l.attempts.not_before() || !dependents_stopped(l)) break;
        act(now, l, l.attempts.needs_kill() ? ActionKind::kill : ActionKind::stop, out);
        break;
    case ResourceState::offline:
        l.waiting.holds_start = l.waiting.holds_start && needs_met(l);
        if (l.wanted && !l.maintained && !l.waiting.holds_start && (l.warm.ahead() || !l.waits) && needs_met(l) && rights.may_start && now.mono >= l.restarts.start_after() && !bears_what_is_to_go(l)) l.start_due = true;
        l.start_due = l.start_due && !storage_trouble(l, &StorageTrouble::holds_starts);
        if (!l.start_due) recheck_if_due(now, l, rights, out);
        else if (!l.held) act(now, l, ActionKind::start, out);
        break;
    case ResourceState::online_pending:
    case ResourceState::offline_pending: break;  // never without an action under way
    }
}

void Reconciler::act(Now now, Local& l, ActionKind kind, Effects& out) {
    l.action = next_action_++;
    l.start_due = false;
    l.kind = kind;
    std::optional<Duration> const limit = limit_after_failure(now, l, kind);
    bool const needs_progress = limit && !storage_trouble(l, &StorageTrouble::hurries_stops), patient = needs_progress || is_patient(l, kind);
    Duration timeout{};
    switch (kind) {
    case ActionKind::start:
        unseen_ = true;
        l.warm.start_ordered();
        timeout = l.spec->online_timeout;
        set_state(now, l, ResourceState::online_pending, "", out);
        break;
    case ActionKind::stop:
        timeout = l.spec->offline_timeout;
        if (storage_trouble(l, &StorageTrouble::hurries_stops)) timeout = std::min(timeout, kill_timeout);
        run_checks(l, false, out);
        set_state(now, l, ResourceState::offline_pending, l.message, out);
        break;
    case ActionKind::kill:
        timeout = kill_timeout;
        run_checks(l, false, out);
        set_state(now, l, ResourceState::offline_pending, l.message, out);
        break;
    default: timeout = l.spec->online_timeout; break;
    }
    l.hold.starts_held = kind == ActionKind::start && l.hold.unit_stays_stopped;
    out.push_back(effect::ResourceAction{kind, l.spec->name, l.action, std::min(timeout, limit.value_or(timeout)), l.hold.starts_held, patient, needs_progress});
}

void Reconciler::set_state(Now now, Local& l, ResourceState s, std::string message, Effects&) {
    if (l.state != s) l.since_wall_ms = now.wall_ms;
    if (l.state != s && s == ResourceState::online) l.restarts.came_online(now.mono);
    if (l.state != s) l.but.clear(), l.repair.cause.clear();
    if (l.state != s && s == ResourceState::online && l.state != ResourceState::unknown)
        l.health.begin_start_periods(now.mono, l.spec->health);
    if (s == ResourceState::online || s == ResourceState::offline) l.attempts.forget_failed_stops();  // it is known again, whoever did it
    l.was_used = l.was_used || s == ResourceState::online || s == ResourceState::online_pending;
    l.start_due = l.start_due && s == ResourceState::offline;
    if (s != ResourceState::online) l.outage.makes_progress = false;
    if (l.hold.seen == Intervention::none && has_served(now, l)) l.outage.broken_since = forever;
    if (s != ResourceState::online) l.hold.seen = Intervention::none, l.hold.runs_since = forever;
    l.state = s;
    l.message = std::move(message);
}

// By clients' way to it, so not without its address: they would find the peer, or nobody.
bool Reconciler::is_to_be_checked(Local const& l) {
    if (l.warm.finishing() || l.hold.seen != Intervention::none) return false;
    return !l.warm.ahead() && (!l.warm.is_warm() || fulfilled(l.needs, [](Local const& n) { return n.state == ResourceState::online; }));
}

void Reconciler::run_checks(Local& l, bool run, Effects& out) {
    if (l.health.set_running(run)) out.push_back(effect::Checks{l.spec->name, run});
}

}  // namespace clusterd
