#include "clusterd/core/placement/planner.hpp"

#include "clusterd/core/model/probation.hpp"
#include "clusterd/core/placement/check_rules.hpp"
#include "clusterd/core/placement/copy_rules.hpp"
#include "clusterd/core/placement/failover_policy.hpp"
#include "clusterd/core/placement/group_cause.hpp"
#include "clusterd/core/placement/hold_rules.hpp"
#include "clusterd/core/membership/fencing.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/penalty.hpp"
#include "clusterd/core/model/warm.hpp"

#include <algorithm>

namespace clusterd {

bool all_stopped(GroupSpec const& group, Report const& report) {
    return std::all_of(group.resources.begin(), group.resources.end(), [&](ResourceSpec const& r) {
        auto const it = report.resources.find(r.name);
        return is_warm(r) || (it != report.resources.end() && it->second.stopped);
    });
}

bool failback_open(FailbackSpec const& f, int minute) {
    switch (f.kind) {
    case FailbackSpec::Kind::never: return false;
    case FailbackSpec::Kind::immediate: return true;
    case FailbackSpec::Kind::window:
        return f.from_minute <= f.to_minute ? minute >= f.from_minute && minute < f.to_minute : minute >= f.from_minute || minute < f.to_minute;
    }
    return false;
}

namespace {
bool among(std::set<std::string> const* groups, GroupSpec const& g) { return groups && groups->contains(g.name); }

std::uint64_t hash_of_check_states(Report const& report) {
    std::uint64_t hash = 0;
    for (auto const& [group, results] : report.group_checks)
        for (GroupCheckReport const& result : results) hash = hash * 31 + 2 * static_cast<std::uint64_t>(result.state) + (result.settling ? 2 : 1);
    return hash;
}
}  // namespace

std::string const* PlanView::failback_objection(GroupSpec const& group, NodeIndex to) const {
    if (!failback_objections) return nullptr;
    auto const& objections = failback_objections->by_node[at(to)];
    for (GroupSpec const* companion : companions_of(spec, group))
        if (auto const found = objections.find(companion->name); found != objections.end()) return &found->second;
    return nullptr;
}

bool permits_are_over(PlanView const& view, GroupSpec const& g) {
    if (among(view.unanswered, g)) return true;
    return view.may_take_over && (!waits_for_fence(g) || view.peer_stopped);
}

bool may_stay(PlanView const& view, GroupSpec const& g, GroupDecision const& d) {
    Report const* own = view.reports[at(view.self)];
    if (d.draining_to == view.self) return own && all_stopped(g, *own) && !among(view.let_go, g);
    return !among(view.released, g) || permits_are_over(view, g);
}

namespace {

class Planning {
public:
    Planning(PlanView const& view, Decision const& current) : view_(view), current_(current) { plan_.next.id = current.id; }

    Plan run() {
        drop_unknown_groups();
        drop_unknown_copies();
        prune_losses();
        for (auto const& g : view_.spec.groups) {
            auto const found = decision().groups.find(g.name);
            GroupDecision const* d = found != decision().groups.end() ? &found->second : nullptr;
            if (GroupSpec const& anchor = anchor_of(view_.spec, g); !d && &anchor != &g && !decided(anchor)) place(anchor, edit(anchor));
            if (!d && view_.apart) continue;  // The peer may have placed the group already.
            if (!d) d = &place(g, edit(g));
            if (outdated(d->failovers, oldest(g))) d = &prune_ledger(g, edit(g));
            if (d->maintenance_until != 0 && view_.now.wall_ms >= d->maintenance_until) d = &end_maintenance(g, edit(g), reasons::maintenance_expired(g.name));
            if (ResourceSpec const* const replicated = replicated_resource(g)) d = &update_copies(g, *replicated);
            if (!d->on_probation.empty()) d = &end_probations(g, *d);
            if (auto held = plan_holds(view_, g, *d, current_.id, plan_.reasons)) d = &(edit(g) = std::move(*held));
            consider(g, *d);
        }
        return std::move(plan_);
    }

private:
    using Why = GroupCause::Kind;

    // The leader plans at every step, and nearly always all is as it should be: it is copied at the first change.
    Decision const& decision() const { return plan_.changed ? plan_.next : current_; }
    Decision& edit() {
        if (!plan_.changed) plan_.next = current_;
        plan_.changed = true;
        return plan_.next;
    }
    GroupDecision& edit(GroupSpec const& g) { return edit().groups[g.name]; }

    std::string const& name(NodeIndex n) const { return name_of(view_.spec, n); }
    bool leaving(NodeIndex n) const { return view_.reports[at(n)] && view_.reports[at(n)]->leaving; }
    bool paused(NodeIndex n) const { return decision().paused[at(n)]; }
    bool giving_up(NodeIndex n) const { return view_.reports[at(n)] && view_.reports[at(n)]->giving_up; }
    bool able(GroupSpec const& g, NodeIndex n) const { return view_.member(n) && possible_now(g, decision(), n) && !paused(n) && !leaving(n) && !giving_up(n); }
    void because(Severity s, GroupSpec const& g, Reason const& reason, EventKind kind, std::string evidence = {}) {
        plan_.reasons.push_back({s, g.name, text_of(reason), kind, std::move(evidence), false, reason.code});
        if (kind != EventKind::maintenance_ended) plan_.reasons.back().links.cause = describe_cause(decided(g)->cause);
    }

    void drop_unknown_groups() {
        auto const known = static_cast<std::size_t>(std::count_if(view_.spec.groups.begin(), view_.spec.groups.end(), [this](GroupSpec const& g) { return current_.groups.contains(g.name); }));
        if (known < current_.groups.size()) std::erase_if(edit().groups, [this](auto const& e) { return !find_group(view_.spec, e.first); });
    }

    // A resource that returns to the configuration begins with a first start, because anything may have happened to its data.
    void drop_unknown_copies() {
        if (current_.unconfirmed.until_wall_ms != 0) return;  // A rollback may bring the resource back.
        Spec const& spec = current_.config ? current_.config->spec : view_.spec;  // The draft may be that rollback.
        for (auto const& [name, record] : current_.copies)
            if (ResourceSpec const* const r = find_by_name(spec, name).resource; !r || !r->traits.replicated) set_copy_entries(edit(), name, {});
    }

    GroupDecision const& update_copies(GroupSpec const& g, ResourceSpec const& r) {
        if (view_.apart && decision().groups.at(g.name).owner != view_.self) return decision().groups.at(g.name);
        CopyEntries next = plan_copies(view_, decision(), g, r, plan_.reasons);
        if (next != copy_entries(decision(), r.name)) set_copy_entries(edit(), r.name, std::move(next));
        return decision().groups.at(g.name);
    }

    // follows-replica: the group belongs beside a current replica, and otherwise beside the primary.
    std::optional<GroupCause> cause_to_follow(GroupSpec const& g, NodeIndex to) const {
        GroupSpec const* const followed = g.follows_replica.empty() ? nullptr : find_by_name(view_.spec, g.follows_replica).group;
        auto const placed = followed ? decision().groups.find(followed->name) : decision().groups.end();
        if (placed == decision().groups.end() || placed->second.draining_to || !placed->second.wanted_online) return std::nullopt;
        NodeIndex const standby = other(placed->second.owner);
        auto const record = decision().copies.find(g.follows_replica);
        bool has_replica = record != decision().copies.end() && record->second.is_current(standby) && view_.member(standby);
        // A demoted primary is current only until the promotion marks it, so it is not worth a move.
        ResourceSpec const* const resource = replicated_resource(*followed);
        if (has_replica && resource && !resource->traits.agent_replicates && record->second.last_primary == standby) has_replica = false;
        if (to != (has_replica ? standby : placed->second.owner)) return std::nullopt;
        return GroupCause{has_replica ? Why::follows_replica : Why::follows_primary, name(to), g.follows_replica};
    }

    // A group that is to be kept apart from `g` has its home on `n`: it lives there, moves there, or is to be placed there.
    bool crowded(GroupSpec const& g, NodeIndex n) const {
        return any_apart() && std::any_of(view_.spec.groups.begin(), view_.spec.groups.end(), [&](GroupSpec const& h) {
            if (!any_companion(view_.spec, g, [&](GroupSpec const& c) { return h.name != c.name && (h.apart == c.name || c.apart == h.name); })) return false;
            auto const d = decision().groups.find(h.name);
            return d == decision().groups.end() ? h.preferred == n : d->second.draining_to.value_or(d->second.owner) == n;
        });
    }
    bool kept_apart(GroupSpec const& g) const {
        return any_apart() && any_companion(view_.spec, g, [this](GroupSpec const& c) {
            return !c.apart.empty() || std::ranges::count(view_.spec.groups, c.name, &GroupSpec::apart) > 0;
        });
    }
    bool any_apart() const {  // hardly ever: then no group is compared with all others
        if (!any_apart_) any_apart_ = std::any_of(view_.spec.groups.begin(), view_.spec.groups.end(), [](GroupSpec const& g) { return !g.apart.empty(); });
        return *any_apart_;
    }
    // Is `n` where it belongs: the preferred node, or, of one without, any that those it is kept apart from leave to it.
    bool home(GroupSpec const& g, NodeIndex n) const { return g.preferred ? *g.preferred == n : kept_apart(g); }

    GroupDecision const* decided(GroupSpec const& g) const {
        auto const found = decision().groups.find(g.name);
        return found == decision().groups.end() ? nullptr : &found->second;
    }

    // Where the first of the other companions is, or is going. That is the anchor, unless `g` is the anchor.
    std::optional<NodeIndex> node_of_companions(GroupSpec const& g) const {
        for (GroupSpec const* c : companions_of(view_.spec, g))
            if (GroupDecision const* const d = c == &g ? nullptr : decided(*c)) return d->draining_to.value_or(d->owner);
        return std::nullopt;
    }

    // A group leaves its node voluntarily only if all its companions can go along.
    bool companions_can_move(GroupSpec const& g, NodeIndex to) const {
        return !any_companion(view_.spec, g, [&](GroupSpec const& c) {
            GroupDecision const* const d = &c == &g ? nullptr : decided(c);
            if (!d || d->draining_to.value_or(d->owner) == to) return false;
            return d->draining_to || d->maintenance_until != 0 || is_held_in_place(c, *d) || !able(c, to) || !can_run(c, *d, to);
        });
    }

    void take_companions(GroupSpec const& g, NodeIndex to) {
        for (GroupSpec const* c : companions_of(view_.spec, g)) {
            GroupDecision const* const seen = decided(*c);
            if (!seen || seen->owner == to || seen->draining_to) continue;
            GroupDecision& d = edit(*c);
            taken_along_.insert(c);
            d.away_by_failure = d.away_by_failure || home(*c, d.owner);
            drain(*c, d, to, Severity::info, {.kind = Why::stays_with, .subject = g.name}, EventKind::stays_together);
        }
    }

    // After a new configuration, or a move that was cancelled for only some of them, a group may be without its anchor.
    bool is_separated(GroupSpec const& g, GroupDecision const& d) const {
        GroupDecision const* const anchor = g.with.empty() ? nullptr : decided(anchor_of(view_.spec, g));
        return anchor && !anchor->draining_to && anchor->owner != d.owner;
    }

    // A companion whose only current data is on `node` cannot come to its anchor, so the anchor has to go there.
    GroupSpec const* companion_bound_to(GroupSpec const& g, NodeIndex node) const {
        if (!g.with.empty() || !g.companions.places) return nullptr;
        for (GroupSpec const* c : companions_of(view_.spec, g)) {
            GroupDecision const* const d = c == &g ? nullptr : decided(*c);
            if (d && d->owner == node && !d->draining_to && d->wanted_online && old_copy(*c, decision(), other(node)) && able(*c, node)) return c;
        }
        return nullptr;
    }

    // The owner's report must be of this decision: only then does it say which checks are still settling after a move.
    bool leaves_for_checks(GroupSpec const& g, GroupDecision const& d, NodeIndex to) const {
        return g.with.empty() && is_healthier(view_, g, to) && peer_ready(g, d.owner) && peer_ready(g, to) && can_run(g, d, to) &&
               !failed_there(g, to) && longest_hold(view_, g) == Duration{0};
    }

    void leave_for_checks(GroupSpec const& g, GroupDecision& d, NodeIndex to) {
        d.away_by_failure = d.away_by_failure || home(g, d.owner);
        GroupCause const cause{Why::checks_fail, name(d.owner), failing_checks(view_.spec, g, view_.reports[at(d.owner)])};
        drain(g, d, to, Severity::warning, cause, EventKind::healthier_node, check_evidence(view_, g, d.owner));
        plan_.reasons.back().for_obstacle = true;
    }

    // First owner: the preferred, else the first possible node of the file that is up; with `apart`, one without the other group if there is one.
    GroupDecision& place(GroupSpec const& g, GroupDecision& d) {
        NodeIndex owner = g.preferred.value_or(NodeIndex::a);
        auto const suits = [&](NodeIndex n) { return able(g, n) && !crowded(g, n); };
        if (auto const beside = node_of_companions(g); beside && able(g, *beside)) {
            owner = *beside;
        } else if (!suits(owner)) {
            if (suits(other(owner)) || (!able(g, owner) && able(g, other(owner)))) owner = other(owner);
        }
        d.owner = owner;
        d.wanted_online = g.start != GroupSpec::Start::manual;
        d.away_by_failure = g.preferred ? owner != *g.preferred : kept_apart(g) && !able(g, other(owner));
        keep_offline(g, d);
        take_probations_from_companions(view_.spec, g, edit());
        d.cause = encode_cause({Why::first_start});
        because(Severity::info, g, reasons::group_placed(name(owner)), EventKind::first_start);
        return d;
    }

    // What an operator took offline in the group that it came from: reconfiguration.cpp has left it there.
    void keep_offline(GroupSpec const& g, GroupDecision& d) {
        for (auto const& [name, from] : current_.groups)
            for (auto const& r : g.resources) {
                if (!from.held_offline.contains(r.name)) continue;
                d.held_offline.insert(r.name);
                auto& groups = edit().groups;
                if (auto const still = groups.find(name); still != groups.end()) still->second.held_offline.erase(r.name);
            }
    }

    std::int64_t oldest(GroupSpec const& g) const { return view_.now.wall_ms - to_ms(g.failover_period); }
    static auto& time_of(auto& entry) {
        if constexpr (requires { entry.wall_ms; }) return entry.wall_ms;
        else return entry;
    }
    bool outdated(auto const& entries, std::int64_t oldest_kept) const {
        auto const from_the_future = [this](auto const& e) { return time_of(e) > view_.now.wall_ms; };
        return !entries.empty() && (time_of(entries.front()) <= oldest_kept || std::any_of(entries.begin(), entries.end(), from_the_future));
    }
    // An entry from the future (the clock was set back) would count for ever: it counts from now.
    void forget_old(auto& entries, std::int64_t oldest_kept) const {
        for (auto& e : entries) time_of(e) = std::min(time_of(e), view_.now.wall_ms);
        while (!entries.empty() && time_of(entries.front()) <= oldest_kept) entries.erase(entries.begin());
    }

    void prune_losses() {
        auto const kept = view_.now.wall_ms - to_ms(flap_window);
        for (auto n : {NodeIndex::a, NodeIndex::b})
            if (outdated(decision().losses[at(n)], kept)) forget_old(edit().losses[at(n)], kept);
    }

    GroupDecision& prune_ledger(GroupSpec const& g, GroupDecision& d) {
        forget_old(d.failovers, oldest(g));
        return d;
    }

    GroupDecision const& end_probations(GroupSpec const& g, GroupDecision const& seen) {
        Report const* const of_owner = view_.reports[at(seen.owner)];
        if (!of_owner || of_owner->under != current_.id) return seen;
        for (std::string const& resource : passed_probations(g, seen, *of_owner)) edit(g).on_probation.erase(resource);
        return *decided(g);
    }

    GroupDecision& end_maintenance(GroupSpec const& g, GroupDecision& d, Reason const& why) {
        if (d.maintenance_until != 0) because(Severity::info, g, why, EventKind::maintenance_ended);
        d.maintenance_until = 0;
        return d;
    }

    void consider(GroupSpec const& g, GroupDecision const& d) {
        // Its drain begins with this very plan, so no report can confirm yet that it has stopped: its owner may be starting it.
        if (taken_along_.contains(&g)) return;
        if (!view_.member(d.owner)) {
            take_over_if_allowed(g);
        } else if (d.wanted_online && among(view_.contested, g)) {
            leave_to_deaf_peer(g);
        } else if (d.draining_to) {
            finish_draining(g, d);
        } else {
            start_draining_if_due(g, d);
        }
    }

    void leave_to_deaf_peer(GroupSpec const& g) {
        GroupDecision& d = edit(g);
        d.owner = other(view_.self);
        d.draining_to.reset();
        d.cause = encode_cause({Why::node_lost, name(view_.self)});
        because(Severity::warning, g, reasons::group_left_to_deaf_peer(name(d.owner)), EventKind::handed_over);
    }

    void take_over_if_allowed(GroupSpec const& g) {
        NodeIndex const self = view_.self;
        GroupDecision const& seen = decision().groups.at(g.name);
        bool const let_go = seen.draining_to == self && among(view_.let_go, g);
        if (std::string const* const mirror = old_copy(g, decision(), self); mirror && permits_are_over(g)) return tell_old_copy(g, seen, *mirror);
        if (!able(g, self) || !(let_go || permits_are_over(g))) return;
        GroupDecision& d = edit(g);
        NodeIndex const from = d.owner;
        GroupCause const cause{Why::node_lost, name(from)};
        end_maintenance(g, d, reasons::maintenance_interrupted(g.name, reason_for(cause)));
        d.owner = self;
        d.draining_to.reset();
        d.away_by_failure = g.preferred ? *g.preferred != self : kept_apart(g);
        d.drained_from.reset();
        d.cause = encode_cause(cause);
        auto const taken_over = let_go || view_.peer_reported_stop ? reasons::stopped_group_taken_over : reasons::group_taken_over;
        because(Severity::error, g, taken_over(name(from), name(self)), EventKind::takeover);
        take_over_holds(view_, g, d, plan_.reasons);
    }

    void tell_old_copy(GroupSpec const& g, GroupDecision const& seen, std::string const& mirror) {
        GroupCause const cause{
            .kind = Why::newest_replica_lost, .node = name(seen.owner), .subject = mirror, .survivor = name(view_.self)};
        if (decode_cause(seen.cause) == cause) return;
        edit(g).cause = encode_cause(cause);
        ResourceSpec const* const storage = marked_resource(g, mirror);
        ResourceTraits const& traits = (storage ? storage : replicated_resource(g))->traits;
        auto const needs = traits.mirrored ? reasons::takeover_needs_newest_replica
                           : traits.agent_replicates ? reasons::takeover_needs_promotion_score : reasons::takeover_needs_current_copy;
        Reason const reason = needs(reason_for(cause), cause.node, mirror);
        because(Severity::critical, g, reason, EventKind::old_copy);
    }

    // The owner keeps the group and its companions running until this is decided: see Reconciler::awaits_warm_starts().
    bool cancel_for_warm_start(GroupSpec const& g, GroupDecision const& seen) {
        NodeIndex const to = *seen.draining_to;
        Report const *const here = view_.reports[at(seen.owner)], *const there = view_.reports[at(to)];
        if (!here || !there || there->under != plan_.next.id || here->leaving || here->giving_up) return false;
        ResourceSpec const* const failed = failed_warm_start(g, *here, *there);
        if (!failed) return false;
        auto const groups = optional_move_of(view_.spec, decision(), g, is_optional_move);
        auto const can_stay = [&](GroupSpec const* c) { return may_stay(*c, *decided(*c)) && !here->failed_groups.contains(c->name); };
        if (groups.empty() || !std::ranges::all_of(groups, can_stay)) return false;
        GroupCause const cause{Why::warm_start_failed, name(to), failed->name, there->resources.at(failed->name).message.substr(0, 500)};
        for (GroupSpec const* c : groups) {
            GroupDecision& d = edit(*c);
            d.draining_to.reset();
            d.cause = encode_cause(cause);
            taken_along_.insert(c);
            because(Severity::warning, *c, reasons::group_stays_after_warm_start(name(d.owner), reason_for(cause)), EventKind::move_called_off);
            plan_.reasons.back().for_obstacle = d.away_by_failure;  // A failback is repeated, with growing delays.
        }
        return true;
    }

    void finish_draining(GroupSpec const& g, GroupDecision const& seen) {
        NodeIndex const to = *seen.draining_to;
        if (!able(g, to) && may_stay(g, seen)) return call_off(g, to, edit(g));
        if (cancel_for_warm_start(g, seen)) return;
        if (!view_.member(to)) return;
        // The report counts only for the very decision that says so: an older one may be from before a restart.
        Report const* r = view_.reports[at(seen.owner)];
        if (!r || r->under != plan_.next.id || !all_stopped(g, *r)) return;
        GroupDecision& d = edit(g);
        because(Severity::info, g, reasons::group_handed_over(name(d.owner), name(to), describe_cause(d.cause)), EventKind::handed_over);
        d.away_by_failure = d.away_by_failure && (g.preferred ? *g.preferred != to : crowded(g, to));
        if (d.drained_from == to) d.drained_from.reset();
        d.owner = to;
        d.draining_to.reset();
    }

    bool may_stay(GroupSpec const& g, GroupDecision const& d) const { return clusterd::may_stay(view_, g, d); }
    bool permits_are_over(GroupSpec const& g) const { return clusterd::permits_are_over(view_, g); }

    bool drains_for_last_failover(GroupDecision const& d) const {
        if (d.failovers.empty()) return false;
        return decode_cause(d.cause).is_failure_of(d.failovers.back().resource, name(d.failovers.back().from));
    }

    void call_off(GroupSpec const& g, NodeIndex to, GroupDecision& d) {
        if (drains_for_last_failover(d)) d.failovers.pop_back();  // there was none
        d.draining_to.reset();
        std::string const* const storage = old_storage(g, decision(), to);
        bool const lacks_last_copy = storage && marked_resource(g, *storage)->traits.copied;
        d.cause = encode_cause(lacks_last_copy ? GroupCause{Why::replica_outdated, name(to), *storage} : GroupCause{Why::target_unavailable, name(to)});
        because(Severity::warning, g, reasons::group_move_cancelled(name(to), name(d.owner)), EventKind::move_called_off);
    }

    void drain(GroupSpec const& g, GroupDecision& d, NodeIndex to, Severity severity, GroupCause const& cause,
               EventKind kind = EventKind::moves_away, std::string evidence = {}) {
        Reason const why = reason_for(cause);
        end_maintenance(g, d, reasons::maintenance_interrupted(g.name, why));
        d.draining_to = to;
        d.cause = encode_cause(cause);
        because(severity, g, reasons::group_moves(why, name(d.owner), name(to)), kind, std::move(evidence));
    }

    void start_draining_if_due(GroupSpec const& g, GroupDecision const& seen) {
        NodeIndex const owner = seen.owner, to = other(owner);
        if (!able(g, to)) return;
        if (leaving(owner)) {
            GroupDecision& d = edit(g);
            d.away_by_failure = home(g, owner);
            drain(g, d, to, Severity::info, {Why::node_stopping, name(owner)});
        } else if (giving_up(owner)) {
            GroupDecision& d = edit(g);
            d.away_by_failure = d.away_by_failure || home(g, owner);
            drain(g, d, to, Severity::warning, {Why::node_stepping_down, name(owner)});
        } else if (seen.maintenance_until != 0) {
            return;
        } else if (is_held_in_place(g, seen) && !fails_here(g, seen) && !is_stopped_for_outdated_copy(g, seen)) {
            return;
        } else if (std::string const* const mirror = old_copy(g, decision(), owner)) {
            drain(g, edit(g), to, Severity::warning, {Why::replica_outdated, name(owner), *mirror});
        } else if (!g.possible[at(owner)]) {
            drain(g, edit(g), to, Severity::info, {Why::not_possible, name(owner)});
        } else if (is_separated(g, seen)) {
            GroupCause const cause{.kind = Why::stays_with, .subject = g.with};
            if (peer_ready(g, to) && can_run(g, seen, to)) drain(g, edit(g), to, Severity::info, cause, EventKind::stays_together);
        } else if (GroupSpec const* const bound = companion_bound_to(g, to)) {
            if (!peer_ready(g, to) || !can_run(g, seen, to) || !companions_can_move(g, to)) return;
            drain(g, edit(g), to, Severity::warning, {.kind = Why::stays_with, .subject = bound->name}, EventKind::stays_together);
            take_companions(g, to);
        } else if (companions_can_move(g, to)) {
            move_by_policy(g, seen, to);
            if (g.companions.places && decided(g)->draining_to) take_companions(g, to);
        }
    }

    void move_by_policy(GroupSpec const& g, GroupDecision const& seen, NodeIndex to) {
        NodeIndex const owner = seen.owner;
        if (fails_here(g, seen)) {
            Report const& report = *view_.reports[at(owner)];
            if (!may_fail_over(g, seen, report, view_.now.wall_ms) || !can_run(g, seen, to)) return;  // it stays; the owner retries
            if (leaves_for_obstacle(report, g)) leave_obstacle(g, seen, to);
            else fail_over(g, edit(g), to);
        } else if (leaves_for_checks(g, seen, to)) {
            leave_for_checks(g, edit(g), to);
        } else if (!g.follows_replica.empty()) {
            auto const cause = cause_to_follow(g, to);
            if (cause && peer_ready(g, to) && can_run(g, seen, to) && !failed_there(g, to)) drain(g, edit(g), to, Severity::info, *cause);
        } else if (seen.away_by_failure && belongs(g, owner, to) && failback_open(g.failback, view_.now.local_minute) && peer_ready(g, to) && can_run(g, seen, to) &&
                   view_.failback_hold(g) == Duration{0} && checks_allow_failback(g, to) && !failed_there(g, to) && !flaps(decision(), to, view_.now.wall_ms)) {
            if (view_.failback_objection(g, to)) return;
            GroupCause const cause{g.preferred ? Why::failback_to_preferred : Why::failback_to_keep_apart, name(to)};
            drain(g, edit(g), to, Severity::info, cause, EventKind::failback);
        }
    }

    // Does failback bring it from `here` to `there`? Not to a group that it is to be kept apart from, if it lives without it now.
    bool belongs(GroupSpec const& g, NodeIndex here, NodeIndex there) const {
        if (crowded(g, there) && !crowded(g, here)) return false;
        return g.preferred ? *g.preferred == there : crowded(g, here) && !crowded(g, there);
    }

    // Its owner runs nothing of it then, so a hold protects nobody's work. A held database keeps the rest of its group running.
    bool is_stopped_for_outdated_copy(GroupSpec const& g, GroupDecision const& d) const {
        ResourceSpec const* const database = replicated_resource(g);
        return database && !d.holds.contains(database->name) && old_copy(g, decision(), d.owner);
    }

    bool fails_here(GroupSpec const& g, GroupDecision const& d) const {
        Report const* r = view_.reports[at(d.owner)];
        return r && d.wanted_online && r->under == plan_.next.id && r->failed_groups.contains(g.name);
    }

    // Where it failed within the failover period it isn't sent home to: it would only fail again.
    bool failed_there(GroupSpec const& g, NodeIndex n) const { return failed_recently_on(view_.spec, decision(), g, n); }

    bool checks_allow_failback(GroupSpec const& g, NodeIndex to) const {
        return !may_be_less_healthy(view_, g, to) && longest_hold(view_, g) == Duration{0};
    }

    bool can_run(GroupSpec const& g, GroupDecision const& d, NodeIndex n) const {
        return !blocked_only_on(view_.spec, g, d, view_.facts(n), view_.facts(other(n))) && !failed_clone(g, view_.reports[at(n)]);
    }

    // A node that has just joined is given nothing back before it has said what it runs, and has probed the group.
    bool peer_ready(GroupSpec const& g, NodeIndex n) const {
        Report const* r = view_.reports[at(n)];
        auto const unknown = [r](ResourceSpec const& s) {
            auto const it = r->resources.find(s.name);
            return it != r->resources.end() && it->second.state == ResourceState::unknown;
        };
        return r && r->under == plan_.next.id && std::none_of(g.resources.begin(), g.resources.end(), unknown);
    }

    // This is no failure of the resource, so it is not counted, and the group may fail back as soon as the obstacle is gone.
    void leave_obstacle(GroupSpec const& g, GroupDecision const& seen, NodeIndex to) {
        NodeIndex const owner = seen.owner;
        ResourceSpec const* r = find_by_name(view_.spec, view_.reports[at(owner)]->failed_groups.at(g.name)).resource;
        if (!r || is_blocked(view_.spec, *r, view_.facts(to))) return;
        GroupDecision& d = edit(g);
        d.away_by_failure = d.away_by_failure || home(g, owner);
        std::string const& obstacle = view_.reports[at(owner)]->resources.at(r->name).message;
        drain(g, d, to, Severity::warning, {Why::resource_blocked, name(owner), r->name, obstacle}, EventKind::failover,
              text_of(reasons::failover_target_unblocked(name(to))));
        plan_.reasons.back().for_obstacle = true;
    }

    // What its node says of the resource that failed: "web-server: check http failed 2 times in a row: ...; ".
    std::string failed_report(NodeIndex owner, std::string const& resource) const {
        auto const& known = view_.reports[at(owner)]->resources;
        auto const it = known.find(resource);
        return it == known.end() || it->second.message.empty() ? "" : resource + ": " + it->second.message + "; ";
    }

    void fail_over(GroupSpec const& g, GroupDecision& d, NodeIndex to) {
        std::string const resource = view_.reports[at(d.owner)]->failed_groups.at(g.name);
        bool const is_way_back = !d.failovers.empty() && d.failovers.back().from == to &&
                                 d.failovers.back().resource == resource && view_.now.wall_ms - d.failovers.back().wall_ms < to_ms(outage_window);
        d.failovers.push_back({view_.now.wall_ms, d.owner, resource});
        d.away_by_failure = d.away_by_failure || home(g, d.owner);
        if (g.failover_backoff && d.failovers.size() > backoff_ledger_size) d.failovers.erase(d.failovers.begin());
        GroupCause const cause{.kind = g.failover_backoff ? Why::resource_failed : Why::resource_failed_counted,
                               .node = name(d.owner),
                               .subject = resource,
                               .failovers = static_cast<int>(d.failovers.size()),
                               .failover_limit = g.failover_limit};
        drain(g, d, to, is_way_back ? Severity::info : Severity::error, cause, EventKind::failover,
              failed_report(d.owner, resource) + text_of(reasons::failover_target_available(name(to))));
    }

    PlanView const& view_;
    Decision const& current_;
    Plan plan_;
    std::set<GroupSpec const*> taken_along_;  // This plan has begun or cancelled their move together with that of a companion.
    mutable std::optional<bool> any_apart_;
};

}  // namespace

bool flaps(Decision const& d, NodeIndex n, std::int64_t wall_ms) {
    auto const oldest = wall_ms - to_ms(flap_window);
    auto const& times = d.losses[at(n)];
    return std::count_if(times.begin(), times.end(), [&](std::int64_t t) { return t > oldest; }) >= static_cast<std::ptrdiff_t>(flaps_at);
}

Plan plan(PlanView const& view, Decision const& current) { return Planning(view, current).run(); }

Settled::Seen Settled::seen(PlanView const& view) {
    Seen s{view.joined, view.may_take_over, view.peer_stopped, view.now.wall_ms / 1000, view.networks, {}};
    for (std::size_t n = 0; n < s.said.size(); ++n)
        if (Report const* r = view.reports[n]) s.said[n] = {true, r->leaving, r->giving_up, r->under, r->failed_groups, hash_of_check_states(*r)};
    return s;
}

bool Settled::is(PlanView const& view, DecisionPtr const& decision) const {
    return decision && decision == decision_ && seen(view) == seen_;
}

void Settled::note(PlanView const& view, DecisionPtr const& decision) {
    decision_ = decision;
    seen_ = seen(view);
}

}  // namespace clusterd
