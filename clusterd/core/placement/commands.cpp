// An operator's word, put into a decision: apply_command() of planner.hpp. Only the leader asks; nothing is changed by a word that is refused, and the
// refusal says why and what to do instead.
#include "clusterd/core/placement/planner.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/warm.hpp"
#include "clusterd/core/placement/copy_commands.hpp"
#include "clusterd/core/placement/group_cause.hpp"
#include "clusterd/core/placement/hold_rules.hpp"

namespace clusterd {

namespace {

class Commanding {
public:
    Commanding(PlanView const& view, Command const& command, Decision& decision) : view_(view), c_(command), d_(decision) {}

    CommandVerdict run() {
        if (c_.verb == Verb::pause || c_.verb == Verb::resume) {
            auto const node = find_node(view_.spec, c_.target);
            if (!node) return refuse_unknown_node(c_.target);
            return c_.verb == Verb::pause ? pause(*node) : resume(*node);
        }
        if (c_.verb == Verb::maintenance) return maintenance();
        if (c_.verb == Verb::confirm) return confirm();
        if (c_.verb == Verb::outdate) return outdate();
        if (c_.verb == Verb::hold) return apply_hold_command(view_, c_, d_);
        if (is_copy_verb(c_.verb)) {
            CommandVerdict verdict = apply_copy_command(view_, c_, d_);
            if (verdict.changed) end_hold_for_chosen_copy(view_.spec, c_, d_);
            return verdict;
        }
        Found const f = find_by_name(view_.spec, c_.target);
        if (!f.group) return refuse(reasons::no_such_group_or_resource(c_.target));
        auto const it = d_.groups.find(f.group->name);
        if (it == d_.groups.end()) return refuse(reasons::group_not_placed(f.group->name));
        return on_group(*f.group, f.resource, it->second);
    }

private:
    static CommandVerdict refuse(Reason const& why) { return {false, false, text_of(why), why.code}; }
    static CommandVerdict nothing(Reason const& why) { return {true, false, text_of(why), why.code}; }
    static CommandVerdict changed() { return {true, true, {}}; }
    std::string const& name(NodeIndex n) const { return name_of(view_.spec, n); }
    std::string cause_of_move(GroupCause const& usual) const {
        return encode_cause(c_.force ? GroupCause{.kind = GroupCause::Kind::moved_by_force, .subject = c_.user.empty() ? "an operator" : c_.user} : usual);
    }
    CommandVerdict refuse_unknown_node(std::string const& node) const {
        return refuse(reasons::no_such_node(node, name(NodeIndex::a), name(NodeIndex::b)));
    }

    // Of a group, of all that a node owns, or of all.
    CommandVerdict maintenance() {
        auto const node = find_node(view_.spec, c_.target);
        bool found = c_.target.empty() || node, any = false;
        std::int64_t const until = !c_.on ? 0 : c_.for_ms == persistent_maintenance_ms ? c_.for_ms : c_.for_ms > 0 ? view_.now.wall_ms + c_.for_ms : maintenance_without_end;
        for (auto& [group, d] : d_.groups) {
            found = found || group == c_.target;
            if (!(c_.target.empty() || group == c_.target || (node && d.owner == *node)) || d.maintenance_until == until) continue;
            if (c_.on && d.draining_to) return refuse(reasons::maintenance_during_move(group, name(*d.draining_to)));
            d.maintenance_until = until;
            any = true;
        }
        if (!found) return refuse(reasons::no_such_group_or_node(c_.target));
        bool const idle_node = node && std::ranges::none_of(d_.groups, [&](auto const& group) { return group.second.owner == *node; });
        if (c_.on && !any && idle_node) return nothing(reasons::node_has_no_group_to_maintain(c_.target));
        return any ? changed() : nothing(c_.on ? reasons::already_in_maintenance() : reasons::not_in_maintenance());
    }

    CommandVerdict confirm() {
        if (d_.unconfirmed.until_wall_ms == 0) return refuse(reasons::nothing_to_confirm());
        d_.unconfirmed = {};
        return changed();
    }

    // The owner asks before it goes on without the peer. Withdrawn once the peer has caught up, or by an operator who does without what it lacks.
    CommandVerdict outdate() {
        auto const old = d_.old_copies.find(c_.target);
        if (!c_.on) {
            if (d_.copies.contains(c_.target)) return refuse(reasons::no_such_mirror_or_node(c_.target, c_.to));
            if (old == d_.old_copies.end() || old->second.mark != c_.to) return nothing(reasons::outdated_mark_not_current(c_.target));
            d_.old_copies.erase(old);
            return changed();
        }
        GroupSpec const* const g = group_of_mark(view_.spec, c_.target);
        auto const node = find_node(view_.spec, c_.to);
        auto const d = g ? d_.groups.find(g->name) : d_.groups.end();
        if (!node || d == d_.groups.end()) return refuse(reasons::no_such_mirror_or_node(c_.target, c_.to));
        if (d->second.owner == *node || (d->second.draining_to && !may_stay(view_, *g, d->second))) return refuse(reasons::outdate_needs_ownership(g->name, name(other(*node))));
        if (old != d_.old_copies.end() && old->second.node != *node) return refuse(reasons::outdate_by_outdated_replica(c_.target, name(old->second.node)));
        std::int64_t const since = old == d_.old_copies.end() ? view_.now.wall_ms : old->second.since_wall_ms;
        d_.old_copies[c_.target] = {*node, since, c_.id};  // also where it is known: what was seen before this moment withdraws it no more
        return changed();
    }

    CommandVerdict refuse_old_copy(GroupSpec const& g, NodeIndex to) const {
        if (ResourceSpec const* const r = replicated_resource(g); r && r->traits.agent_replicates && !old_storage(g, d_, to)) return refuse(reasons::move_without_promotion_score(g.name, name(to), r->name));
        return refuse(reasons::move_to_outdated_replica(g.name, name(to), *old_copy(g, d_, to)));
    }

    CommandVerdict refuse_in_maintenance(std::string const& group) const {
        return refuse(reasons::group_in_maintenance(group));
    }

    CommandVerdict on_group(GroupSpec const& g, ResourceSpec const* r, GroupDecision& d) {
        bool const is_there = c_.verb == Verb::move && !r && find_node(view_.spec, c_.to) == d.owner;
        if (d.maintenance_until != 0 && c_.verb != Verb::reset && !is_there) return refuse_in_maintenance(g.name);
        switch (c_.verb) {
        case Verb::online: return online(g, r, d);
        case Verb::offline: return offline(g, r, d);
        case Verb::move:
            if (r) return refuse(reasons::move_needs_group(r->name, g.name));
            return move_with_companions(g, d);
        case Verb::fail:
            if (!r) return refuse(reasons::fail_needs_resource(g.name));
            return fail(g, *r, d);
        case Verb::reset: return reset(g, r, d);
        case Verb::pause:
        case Verb::resume:
        case Verb::apply:        // reconfiguration.cpp
        case Verb::maintenance:
        case Verb::confirm:
        case Verb::accept_loss:
        case Verb::discard:
        case Verb::use:
        case Verb::rebuild:
        case Verb::verify:
        case Verb::hold:
        case Verb::outdate: break;
        }
        return refuse(reasons::command_not_for_groups());
    }

    CommandVerdict online(GroupSpec const& g, ResourceSpec const* r, GroupDecision& d) {
        GroupDecision const before = d;
        if (!r) {
            d.held_offline.clear();
        } else {
            auto const needed = with_dependencies(g, r->name);
            if (!d.wanted_online)
                for (auto const& other_one : g.resources) d.held_offline.insert(other_one.name);
            for (auto const& n : needed) d.held_offline.erase(n);
            for (auto const& part : g.resources)  // the further addresses of one element
                if (part.attributes.contains("part-of") && part.attributes.at("part-of") == r->name) d.held_offline.erase(part.name);
        }
        d.wanted_online = true;
        order_held_starts(r, d);
        for (auto const& each : g.resources)
            if (!r || with_dependencies(g, r->name).contains(each.name)) ++d.reset_orders[each.name];
        return changed();
    }

    CommandVerdict offline(GroupSpec const& g, ResourceSpec const* r, GroupDecision& d) {
        GroupDecision const before = d;
        if (!r) {
            d.wanted_online = false;
        } else {
            for (auto const& n : with_dependents(g, r->name)) d.held_offline.insert(n);
        }
        return d == before ? nothing({}) : changed();  // ordered already; it may still be on its way
    }

    CommandVerdict move_with_companions(GroupSpec const& g, GroupDecision& d) {
        if (!g.companions.places) return move(g, d, c_.to);
        std::string const to = c_.to.empty() ? name(other(d.owner)) : c_.to;
        auto groups = d_.groups;  // A refusal changes nothing.
        CommandVerdict const verdict = move(g, groups.at(g.name), to);
        if (!verdict.changed) return verdict;
        for (GroupSpec const* companion : companions_of(view_.spec, g)) {
            auto const it = groups.find(companion->name);
            if (companion == &g || it == groups.end()) continue;
            bool const maintained = it->second.maintenance_until != 0 && name(it->second.owner) != to;
            CommandVerdict const follows = maintained ? refuse_in_maintenance(companion->name) : move(*companion, it->second, to);
            if (!follows.accepted) return refuse(reasons::companion_cannot_move(g.name, companion->name, follows.message));
        }
        d_.groups = std::move(groups);
        return verdict;
    }

    CommandVerdict move(GroupSpec const& g, GroupDecision& d, std::string const& target) {
        NodeIndex to = other(d.owner);
        if (!target.empty()) {
            auto const named = find_node(view_.spec, target);
            if (!named) return refuse_unknown_node(target);
            to = *named;
        }
        if (to == d.owner) {
            if (d.draining_to) return refuse(reasons::move_back_during_move(g.name, name(*d.draining_to)));
            return nothing(reasons::already_on_node(g.name, name(to)));
        }
        if (!g.possible[at(to)]) return refuse(reasons::move_not_possible(g.name, name(to)));
        if (Reason const objection = objection_to_move(view_.spec, g, d, c_.force)) return refuse(objection);
        if (old_copy(g, d_, to)) return refuse_old_copy(g, to);
        if (!g.follows_replica.empty()) return refuse(reasons::move_of_following_group(g.name, g.follows_replica));
        if (ResourceSpec const* r = failed_clone(g, view_.reports[at(to)]); r && !c_.force) return refuse(reasons::move_to_failed_clone(g.name, name(to), r->name));
        if (!view_.member(to)) return refuse(reasons::move_target_down(name(to)));
        if (d_.paused[at(to)]) return refuse(reasons::move_target_paused(name(to)));
        if (ResourceSpec const* r = d.draining_to ? nullptr : blocked_only_on(view_.spec, g, d, view_.facts(to), view_.facts(d.owner)))
            return refuse(reasons::move_target_blocked(g.name, name(to), describe_obstacle(view_.spec, *r, view_.facts(to))));
        if (view_.reports[at(to)] && view_.reports[at(to)]->leaving) return refuse(reasons::move_target_stopping(name(to)));
        if (view_.reports[at(to)] && view_.reports[at(to)]->giving_up) return refuse(reasons::move_target_stepping_down(name(to)));
        d.away_by_failure = d.away_by_failure && g.preferred == to;  // until it is home: the move may be called off
        d.drained_from.reset();
        d.draining_to = to;
        d.cause = cause_of_move({.kind = c_.user.empty() ? GroupCause::Kind::moved : GroupCause::Kind::moved_by_user, .subject = c_.user});
        return changed();
    }

    CommandVerdict fail(GroupSpec const&, ResourceSpec const& r, GroupDecision& d) {
        Report const* report = view_.reports[at(d.owner)];
        auto const it = report ? report->resources.find(r.name) : decltype(report->resources.find(r.name)){};
        if (!report || it == report->resources.end() || it->second.state != ResourceState::online)
            return refuse(reasons::fail_needs_online_resource(r.name));
        ++d.fail_orders[r.name];
        return changed();
    }

    static void order_reset(GroupSpec const& g, ResourceSpec const* r, GroupDecision& d) {
        for (auto const& each : g.resources)
            if (!r || r->name == each.name) ++d.reset_orders[each.name];
    }

    CommandVerdict reset(GroupSpec const& g, ResourceSpec const* r, GroupDecision& d) {
        order_reset(g, r, d);
        for (GroupSpec const* companion : companions_of(view_.spec, g))
            if (auto const it = d_.groups.find(companion->name); it != d_.groups.end()) it->second.failovers.clear();
        return changed();
    }

    CommandVerdict pause(NodeIndex node) {
        bool const was = d_.paused[at(node)];
        d_.paused[at(node)] = true;
        bool any = !was;
        NodeIndex const to = other(node);
        if (c_.drain) {
            if (!view_.member(to)) return undo_pause(node, was, reasons::drain_target_down(name(to)));
            if (d_.paused[at(to)]) return undo_pause(node, was, reasons::drain_target_paused(name(to)));
            if (view_.reports[at(to)] && view_.reports[at(to)]->leaving) return undo_pause(node, was, reasons::drain_target_stopping(name(to)));
            for (auto const& g : view_.spec.groups) {
                auto const it = d_.groups.find(g.name);
                if (it == d_.groups.end() || it->second.owner != node || it->second.draining_to || !g.possible[at(to)]) continue;
                if (it->second.maintenance_until != 0) {
                    d_.paused[at(node)] = was;
                    return refuse_in_maintenance(g.name);
                }
                if (Reason const objection = objection_to_move(view_.spec, g, it->second, c_.force)) return undo_pause(node, was, objection);
                if (old_copy(g, d_, to)) {
                    d_.paused[at(node)] = was;
                    return refuse_old_copy(g, to);
                }
                it->second.draining_to = to;
                it->second.drained_from = node;
                it->second.cause = cause_of_move({GroupCause::Kind::node_drained, name(node)});
                any = true;
            }
        }
        return any ? changed() : nothing(c_.drain ? Reason{} : reasons::already_paused(name(node)));  // what drains may still be on its way
    }
    CommandVerdict undo_pause(NodeIndex node, bool was, Reason const& why) {
        d_.paused[at(node)] = was;
        return refuse(why);
    }

    CommandVerdict resume(NodeIndex node) {
        bool any = d_.paused[at(node)] || !d_.losses[at(node)].empty();
        d_.paused[at(node)] = false;
        d_.losses[at(node)].clear();
        if (c_.failback) {
            if (!view_.member(node)) return refuse(reasons::failback_target_down(name(node)));
            if (view_.reports[at(node)] && view_.reports[at(node)]->leaving) return refuse(reasons::failback_target_stopping(name(node)));
            for (auto& [group, d] : d_.groups) {
                GroupSpec const* g = find_group(view_.spec, group);
                if (d.drained_from != node || d.owner == node || d.draining_to || d.maintenance_until != 0 || !g || !possible_now(*g, d_, node)) continue;
                if (Reason const objection = objection_to_move(view_.spec, *g, d, c_.force)) return refuse(objection);
                d.draining_to = node;  // drained_from stays until it is home: then a second try finds it
                d.cause = cause_of_move({GroupCause::Kind::node_resumed, name(node)});
                any = true;
            }
        }
        return any ? changed() : nothing(c_.failback ? Reason{} : reasons::not_paused(name(node)));
    }

    PlanView const& view_;
    Command const& c_;
    Decision& d_;
};

}  // namespace

CommandVerdict apply_command(PlanView const& view, Command const& command, Decision& decision) {
    return Commanding(view, command, decision).run();
}

}  // namespace clusterd
