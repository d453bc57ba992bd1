// Waiting is not failing. A part of the reconciler.
//
// A resource whose precondition is missing is "blocked". If it is offline, it starts when the obstacle is gone. If it is online, as
// an address without carrier is, it stays online. Neither costs a restart. The owner asks the planner for a move once the peer has
// been the better node for the whole of the group's ride-out time.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/caused_event.hpp"
#include "clusterd/core/model/obstacles.hpp"
#include "clusterd/core/reconciler/reconciler.hpp"

#include <algorithm>

namespace clusterd {

void Reconciler::hear(Report const& news) {
    for (auto const& [name, entry] : news.resources) {
        auto const it = entry.blocked ? locals_.find(name) : locals_.end();
        if (it != locals_.end()) agenda_.make_due(it->second.place);
    }
}

void Reconciler::recheck(Now now, std::string const& resource) {
    auto const it = locals_.find(resource);
    if (it == locals_.end()) return;
    it->second.waiting.outdated = true;
    touched(now, it->second);
}

void Reconciler::note_cut_off(Now now, std::string const& resource, std::string const& obstacle) {
    auto const it = locals_.find(resource);
    if (it == locals_.end() || it->second.waiting.cut_off == obstacle) return;
    it->second.waiting.cut_off = obstacle;
    touched(now, it->second);
}

// Stops and kills do not ask the driver for an obstacle, so their results leave it as it was.
void Reconciler::note_obstacle(Now now, Local& l, event::ResourceChanged const& e) {
    bool const asked = e.action != 0;
    if (asked && (l.kind == ActionKind::stop || l.kind == ActionKind::kill)) return;
    Waiting& w = l.waiting;
    bool const in_use =
        l.state == ResourceState::online || e.state == ResourceState::online || (asked && l.kind == ActionKind::start);
    w.obstacle = e.obstacle;
    w.checked = now.mono;
    w.confirmed = !w.obstacle.empty() && (w.confirmed || in_use);
    w.holds_start = !w.obstacle.empty() && e.state != ResourceState::online && (w.holds_start || in_use);
}

// The start was refused, or the resource has failed because of its obstacle. Whatever may be left of it is stopped first.
void Reconciler::begin_waiting(Now now, Local& l, bool untouched, Effects& out) {
    run_checks(l, false, out);
    set_state(now, l, untouched ? ResourceState::offline : ResourceState::failed, "", out);
    l.warm.start_ended();
    l.attempts.hold_until(l.hands_off ? now.mono + look_pace : long_ago);
}

// A start that is held never reaches the driver, so the driver cannot refuse it. The wait ends like any other, with a probe.
void Reconciler::block_held_start(Now now, std::string const& resource, std::string const& obstacle) {
    Local& l = locals_.at(resource);
    l.start_due = false;
    l.waiting.obstacle = obstacle;
    l.waiting.checked = now.mono;
    l.waiting.confirmed = l.waiting.holds_start = true;
    touched(now, l);
}

// Failures that the storage has caused neither count as a failover, nor delay the start after a repair.
void Reconciler::note_storage(Now now, std::string const& resource, StorageTrouble const& trouble) {
    Local& local = locals_.at(resource);
    if (local.storage == trouble) return;
    if (local.storage.obstacle.empty() != trouble.obstacle.empty())
        for (Local* member : groups_[local.place].members) member->restarts.forgive();
    local.storage = trouble;
    had_storage_trouble_ = true;
    touched(now, local);
}

bool Reconciler::storage_trouble(Local const& subject, bool StorageTrouble::* effect) const {
    auto const has_effect = [effect](Local const* member) { return member->storage.*effect; };
    return had_storage_trouble_ && !subject.clone && std::ranges::any_of(groups_[subject.place].members, has_effect);
}

std::string const* Reconciler::shown_obstacle(Local const& l) {
    if (!l.storage.obstacle.empty()) return &l.storage.obstacle;
    Waiting const& w = l.waiting;
    bool const online = l.state == ResourceState::online;
    // A device may be created by a dependency, so its absence on the standby is not the same problem as on the owner.
    bool const is_device = l.spec->traits.uses_block_device();
    bool const telling =
        w.confirmed || (w.on_peer && !is_device) || l.needs.children.size() + (l.needs.local != nullptr ? 1 : 0) == 0;
    if (!w.obstacle.empty() && (online || w.holds_start || (w.standby && telling))) return &w.obstacle;
    return !w.network.empty() && (online || l.wanted || w.standby) ? &w.network : nullptr;
}

// The drivers do not watch what is offline, so the obstacle of an offline resource is polled for as long as it matters.
Instant Reconciler::next_recheck(Local const& l) {
    Waiting const& w = l.waiting;
    if (l.state != ResourceState::offline || l.action != 0 || l.hands_off) return forever;
    if (w.outdated) return long_ago;
    if (w.holds_start || (w.standby && w.on_peer)) return w.checked == long_ago ? long_ago : w.checked + recheck_when_urgent;
    return w.standby && shown_obstacle(l) == &w.obstacle ? w.checked + recheck_on_standby : forever;
}

void Reconciler::recheck_if_due(Now now, Local& l, Rights const& rights, Effects& out) {
    if (!rights.may_run || rights.leaving_now || rights.peer_takes || now.mono < next_recheck(l)) return;
    act(now, l, ActionKind::probe, out);
    l.waiting.rechecking = true;
    l.waiting.outdated = false;
}

void Reconciler::log_waiting(Local& l, Effects& out) {
    Waiting& w = l.waiting;
    bool const waits = !w.obstacle.empty() && (w.holds_start || l.state == ResourceState::online);
    if (waits == w.logged) return;
    w.logged = waits;
    if (!waits && !w.obstacle.empty()) return;  // It is no longer wanted here.
    Reason const reason = waits ? reasons::resource_waits_for_precondition(w.obstacle) : reasons::resource_wait_ended();
    out.push_back(caused_by(
        {}, record_of(waits ? l.severity_of(Severity::warning) : Severity::info, EventKind::waiting, reason, subject(l))));
}

// Returns the peer's report, or null if that report is known to list no blocked resource. If most groups are due, one pass over
// the report costs less than a lookup for each resource.
Report const* Reconciler::report_with_obstacles(Report const* peer) const {
    if (peer == nullptr || agenda_.due().size() <= groups_.size() / 2) return peer;
    auto const blocked = [](auto const& resource) { return resource.second.blocked; };
    return std::any_of(peer->resources.begin(), peer->resources.end(), blocked) ? peer : nullptr;
}

// Returns whether anything of the group is blocked on either node. `obstacles` comes from report_with_obstacles().
bool Reconciler::weigh_obstacles(Now now, Group& g, Rights const& rights, Report const* obstacles, GroupDecision const* d,
                                 Effects& out) {
    bool const owner = d != nullptr && owns(g.spec->name, *d);
    bool any = false;
    for (Local* l : g.members) {
        Waiting& w = l->waiting;
        NetworkSpec const* const down = network_among(*spec_, *l->spec, rights.networks_down);
        w.network = down == nullptr ? w.cut_off : text_of(reasons::resource_network_down(down->name));
        w.on_peer = is_blocked(*spec_, *l->spec, {obstacles});
        w.standby = d != nullptr && !owner && d->wanted_online && l->spec->possible[at(self_)];
        w.holds_start = w.holds_start && l->wanted;
        log_waiting(*l, out);
        any = any || w.on_peer || shown_obstacle(*l) != nullptr;
    }
    bool const movable = any && owner && rights.joined && !d->draining_to && d->maintenance_until == 0;
    Local const* const cause = movable ? better_on_peer(g, rights, *d) : nullptr;
    if (cause == nullptr)
        g.leave_at = forever;
    else if (g.leave_at == forever)
        g.leave_at = now.mono + g.spec->ride_out;
    g.leaves_for = cause != nullptr && now.mono >= g.leave_at ? cause : nullptr;
    return any;
}

// A resource that is blocked only on this node, provided that nothing else of the group is blocked only on the peer.
Reconciler::Local const* Reconciler::better_on_peer(Group const& g, Rights const& rights, GroupDecision const& d) const {
    NodeFacts const peer{rights.peer, rights.peer_networks_up};
    if (blocked_only_on(*spec_, *g.spec, d, peer, {&report(), ~rights.networks_down}) != nullptr) return nullptr;
    auto const found = std::find_if(g.members.begin(), g.members.end(), [&](Local const* l) {
        return l->wanted && l->is_needed() && shown_obstacle(*l) != nullptr && !is_blocked(*spec_, *l->spec, peer) &&
               !is_excused(*l);
    });
    return found == g.members.end() ? nullptr : *found;
}

// A health check says nothing about a resource that is cut off: it, or something that it needs, is blocked or being repaired.
// A network whose ping target is silent does not count, since a wrong target would then switch the checks off for ever.
bool Reconciler::is_cut_off(Local const& subject) const {
    if (storage_trouble(subject, &StorageTrouble::excuses_checks)) return true;
    std::vector<Local*> const& members = groups_[subject.place].members;
    std::set<Local const*> cut;
    for (Local const* l : members)
        if (l->state == ResourceState::online && (!l->waiting.obstacle.empty() || l->repair.pending())) cut.insert(l);
    for (std::size_t before = 0; before != cut.size();) {
        before = cut.size();
        for (Local const* l : members)
            if (!fulfilled(l->needs, [&](Local const& n) { return !cut.contains(&n); })) cut.insert(l);
    }
    return cut.contains(&subject);
}

}  // namespace clusterd
