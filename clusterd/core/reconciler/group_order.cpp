// Which groups wait with their start for others: `after` and `priority` of <group>. A part of the reconciler.
//
// Both order starts and nothing else. A group that has begun goes on, whatever happens to the other; and nothing is waited for that won't
// come: a group ordered offline, failed, with something that can't be killed, or on a node from which it can't be taken.
#include "clusterd/core/reconciler/reconciler.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/probation.hpp"
#include "clusterd/core/model/protection.hpp"

#include <algorithm>

namespace clusterd {

namespace {
// One of higher priority that hangs at its start must not keep the others down.
constexpr Duration yields_at_most = std::chrono::seconds(10);

// By then it is online, or has failed.
Duration longest_start(GroupSpec const& g) {
    Duration sum{0};
    for (auto const& r : g.resources) sum += r.online_timeout;
    return sum;
}

// What has failed is cleaned up as soon as all above it is. So one that is left as it is has outlived a kill, and waits for the next (tests/traces/seeds/34).
bool outlives_kills(GroupSpec const& g, Report const& report) {
    auto const told = [&](std::string const& name) {
        auto const it = report.resources.find(name);
        return it == report.resources.end() ? nullptr : &it->second;
    };
    auto const being_stopped = [&](std::string const& name) { return told(name) && told(name)->state == ResourceState::offline_pending; };
    return std::any_of(g.resources.begin(), g.resources.end(), [&](ResourceSpec const& r) {
        ResourceReport const* const e = told(r.name);
        return e && e->state == ResourceState::failed && !e->stopped && std::ranges::none_of(with_dependents(g, r.name), being_stopped);
    });
}
}  // namespace

void Reconciler::order_groups(Now now, Rights const& rights, Decision const* decision) {
    GroupSpec const* foremost = nullptr;  // of those that start and wait for none
    for (std::size_t i = 0; i < groups_.size(); ++i) {
        Group& g = groups_[i];
        bool const goes = glances_[i].goes;  // not in maintenance
        GroupSpec const* const first = decision && goes && !glances_[i].begun ? waited_for(g, rights, *decision) : nullptr;
        Reason why = first ? reasons::group_waits_for_group(first->name) : Reason{};
        if (awaits_checks(now, g, rights, decision) && goes && !glances_[i].begun) why = reasons::group_waits_for_checks();
        if (decision && goes && !glances_[i].begun && lacks_companion(g, *decision)) why = reasons::group_waits_for_companion(g.spec->with);
        let_wait(i, why);
        if (goes && !why && (!foremost || g.spec->priority > foremost->priority)) foremost = g.spec;
    }
    for (std::size_t i = 0; i < groups_.size(); ++i) {
        Group& g = groups_[i];
        bool const behind = foremost && g.spec->priority < foremost->priority && glances_[i].goes && !glances_[i].begun;
        if (!behind) {
            g.yields_until = forever;
        } else {
            if (g.yields_until == forever) g.yields_until = now.mono + yields_at_most;
            bool const waits_already = std::any_of(g.members.begin(), g.members.end(), [](Local const* l) { return static_cast<bool>(l->waits); });
            if (now.mono < g.yields_until && !waits_already) let_wait(i, reasons::group_waits_for_priority(foremost->name));
        }
    }
}

void Reconciler::let_wait(std::size_t place, Reason const& why) {
    for (Local* l : groups_[place].members) {
        bool const concerned = why && l->wanted && l->state == ResourceState::offline;
        if (concerned ? l->waits == why : !l->waits) continue;
        l->waits = concerned ? why : Reason{};
        agenda_.make_due(place);
    }
}

// Something of it is wanted here and isn't online yet.
bool Reconciler::on_its_way(Group const& g) {
    std::set<Local const*> optional;  // It waits for a precondition, and its group does not need it.
    for (Local const* l : g.members)
        if (l->waiting.holds_start && !l->is_needed()) optional.insert(l), optional.insert(l->dependents.begin(), l->dependents.end());
    return std::any_of(g.members.begin(), g.members.end(), [&](Local const* l) { return l->wanted && !l->warm.ahead() && !l->hands_off && l->state != ResourceState::online && !optional.contains(l); });
}

// What isn't found out yet hasn't begun: it is asked about at the daemon's start. Nor has a group of which something was started ahead.
bool Reconciler::begun(Group const& g) {
    return std::any_of(g.members.begin(), g.members.end(), [](Local const* l) {
        bool const idle = l->state == ResourceState::offline || l->state == ResourceState::unknown;
        return l->restarts.used() != 0 || (!l->warm.is_warm() && (!idle || (l->action != 0 && l->kind == ActionKind::start)));
    });
}

GroupSpec const* Reconciler::waited_for(Group const& g, Rights const& rights, Decision const& decision) const {
    return g.after && comes_online(*g.after, rights, decision) ? groups_[*g.after].spec : nullptr;
}

// Is `first` on its way, here or on the peer?
bool Reconciler::comes_online(std::size_t place, Rights const& rights, Decision const& decision) const {
    GroupSpec const& first = *groups_[place].spec;
    auto const found = decision.groups.find(first.name);
    if (found == decision.groups.end()) return true;  // it is about to be placed
    GroupDecision const& d = found->second;
    if (!d.wanted_online || d.maintenance_until != 0) return false;
    if (auto const with = groups_[place].with; with && !rights.joined && !glances_[place].begun && lacks_companion(groups_[place], decision))
        if (!comes_online(*with, rights, decision)) return false;  // It waits for a group that cannot be taken over.
    if (d.owner == self_ && glances_[place].sum.unstoppable != 0) return false;
    if (d.owner == self_ && !d.draining_to) return glances_[place].goes;
    if (d.owner == self_ && !rights.joined) return !waits_for_fence(first) || !(decision.paused[at(self_)] || rights.fenced_in_vain);  // until the move is called off
    if (!rights.joined) return possible_now(first, decision, self_) && !decision.paused[at(self_)] && !(rights.fenced_in_vain && waits_for_fence(first));  // until this node takes it over
    Duration longest{0};  // with those that it waits for in turn
    for (std::optional<std::size_t> i = place; i && rights.peer_unheard > longest; i = groups_[*i].after) longest += longest_start(*groups_[*i].spec);
    if (rights.peer_unheard > longest) return false;  // nobody will say which (tests/traces/seeds/25)
    if (rights.peer && !rights.peer->giving_up && outlives_kills(first, *rights.peer)) return false;  // giving up, it lets this node start it
    if (d.draining_to || !rights.peer) return true;
    if (rights.peer->failed_groups.contains(first.name)) return false;
    std::map<std::string, ResourceState> there;  // what is to come online on the peer; what failed or is held isn't, nor what needs it
    for (auto const& r : first.resources) {
        auto const told = rights.peer->resources.find(r.name);
        bool const failed = told != rights.peer->resources.end() && (told->second.retry_wall_ms != 0 || (told->second.blocked && !group_needs(r, d) && told->second.state == ResourceState::offline));
        if (r.possible[at(d.owner)] && !failed && !d.held_offline.contains(r.name) && !d.holds.contains(r.name))
            there.emplace(r.name, told == rights.peer->resources.end() ? ResourceState::unknown : told->second.state);
    }
    for (bool shrank = true; shrank;) {
        shrank = false;
        for (auto const& r : first.resources)
            if (there.contains(r.name) && !clusterd::fulfilled(r.depends, [&](std::string const& n) { return there.contains(n); })) {
                there.erase(r.name);
                shrank = true;
            }
    }
    return std::any_of(there.begin(), there.end(), [](auto const& e) { return e.second != ResourceState::online; });
}

}  // namespace clusterd
