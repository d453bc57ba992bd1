// What is warm starts ahead of its group, and ends after it: warm.hpp. A part of the reconciler.
#include "clusterd/core/reconciler/reconciler.hpp"

#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/model/copy_work.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/warm.hpp"

#include <algorithm>

namespace clusterd {

namespace {

// A start that hangs on the peer must time out there, and the leader must cancel the move, before this node stops waiting.
Duration time_for_warm_starts(std::vector<GroupSpec const*> const& groups) {
    Duration all = std::chrono::seconds(groups.empty() ? 0 : 10);
    for (GroupSpec const* group : groups)
        for (ResourceSpec const& resource : group->resources)
            if (is_warm(resource)) all += resource.online_timeout;
    return all;
}

}  // namespace

// The groups whose warm starts decide whether `g` leaves at all. On a node that is being stopped, there are none.
std::vector<GroupSpec const*> Reconciler::optional_warm_move(Group const& g, Rights const& rights) const {
    auto const has_warm = [](GroupSpec const& group) { return std::ranges::any_of(group.resources, is_warm); };
    if (!rights.is_optional_move || rights.peer_takes || !any_companion(*spec_, *g.spec, has_warm)) return {};
    return optional_move_of(*spec_, *under_.decision, *g.spec, rights.is_optional_move);
}

// After a failed warm start, the group keeps running until the leader has cancelled the move.
bool Reconciler::awaits_warm_starts(Group const& g, Rights const& rights) const {
    auto const groups = optional_warm_move(g, rights);
    auto const has_failed_here = [this](GroupSpec const* group) { return report().failed_groups.contains(group->name); };
    return rights.peer && std::ranges::none_of(groups, has_failed_here) && std::ranges::any_of(groups, [&](GroupSpec const* group) {
        return failed_warm_start(*group, report(), *rights.peer) || (group != g.spec && !warmed_up(*group, report(), *rights.peer));
    });
}

// The group is to go to the peer, and what is online of it serves on here until what is warm is online there: once, and no longer than that may take.
// Nothing is started for it: what has stopped may be the peer's already. A group that doesn't serve, or is to free a node that gives up, goes at once.
bool Reconciler::stays_yet(Now now, Group& g, Rights const& rights, GroupDecision const* d) {
    bool const goes = d && d->owner == self_ && d->draining_to == other(self_) && d->wanted_online && rights.may_run && !rights.leaving_now;
    if (!goes) {
        g.stays_until = forever;
        return false;
    }
    bool const prepares = primary_prepares_move(*g.spec, report());
    if (g.stays_until == forever) {
        Duration longest = prepares ? longest_move_preparation : Duration{};
        for (Local const* l : g.members)
            if (l->warm.is_warm()) longest = std::max(longest, l->spec->online_timeout);
        g.stays_until = now.mono + std::max(longest, time_for_warm_starts(optional_warm_move(g, rights)));
    }
    auto const serves = [&](Local const* l) {
        bool const asked_for = !l->warm.is_warm() && l->spec->possible[at(self_)] && !d->held_offline.contains(l->spec->name);
        return !asked_for || l->on_probation() || l->state == ResourceState::online || l->state == ResourceState::unknown;
    };
    bool const known = std::none_of(g.members.begin(), g.members.end(), [](Local const* l) { return l->state == ResourceState::unknown; });
    bool const ready = rights.joined && rights.peer && known && !prepares && warmed_up(*g.spec, report(), *rights.peer);  // a peer that is lost takes nothing: it stays until that is decided
    if ((ready && !g.finishing.delays_release() && !awaits_warm_starts(g, rights)) || report().giving_up || now.mono >= g.stays_until || !std::all_of(g.members.begin(), g.members.end(), serves)) g.stays_until = long_ago;
    return g.stays_until != long_ago;
}

// The group is on its way here, and the peer hasn't let it go yet.
bool Reconciler::comes(GroupSpec const& g, Rights const& rights, Decision const* decision, GroupDecision const* d) const {
    if (!d || d->owner == self_ || d->draining_to != self_ || !d->wanted_online || let_go_.contains(g.name)) return false;
    return rights.may_run && !rights.leaving_now && !rights.peer_takes && !old_copy(g, *decision, self_);
}

// On a node that is being stopped, a clone stays only as long as its group does.
bool Reconciler::clones_run_here(Rights const& rights, GroupDecision const* d) {
    return d && d->wanted_online && rights.may_run && !rights.leaving_now && !rights.peer_takes;
}

// It serves as long as the address is there that clients have for it.
bool Reconciler::outlives(Local const& l) const {
    if (!l.warm.is_warm()) return false;
    std::set<Local const*> needed;
    below(l.needs, needed);
    return std::any_of(needed.begin(), needed.end(), [](Local const* n) {
        bool const there = n->state != ResourceState::offline && n->state != ResourceState::failed;
        return !n->warm.is_warm() && !n->wanted && there;
    });
}

}  // namespace clusterd
