#include "clusterd/core/placement/operations.hpp"

#include "clusterd/core/model/probation.hpp"
#include "clusterd/core/placement/failover_policy.hpp"
#include "clusterd/core/placement/group_cause.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/copy_orders.hpp"
#include "clusterd/core/placement/copy_commands.hpp"
#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/penalty.hpp"

#include <algorithm>

namespace clusterd {

void Operations::answered(sync::CommandAnswer const& answer, Effects& out) {
    auto const it = open_.find(answer.id);
    if (it == open_.end() || it->second.accepted) return;
    if (!answer.accepted) {
        refuse(answer.id, answer.message, out, answer.code);
        return;
    }
    it->second.accepted = true;
    it->second.under = answer.under;
    if (!answer.message.empty()) {  // nothing had to be done
        out.push_back(effect::CommandUpdate{answer.id, Outcome::done, answer.message, answer.code});
        open_.erase(it);
    }
}

std::vector<Command> Operations::unsent() const {
    std::vector<Command> all;
    for (auto const& [id, o] : open_)
        if (!o.sent) all.push_back(o.command);
    return all;
}

void Operations::refuse(std::string const& id, std::string why, Effects& out, ReasonCode code) {
    if (open_.erase(id) != 0) out.push_back(effect::CommandUpdate{id, Outcome::refused, std::move(why), code});
}

void Operations::fail(std::string const& id, std::string why, Effects& out, ReasonCode code) {
    if (open_.erase(id) != 0) out.push_back(effect::CommandUpdate{id, Outcome::failed, std::move(why), code});
}

std::vector<std::string> Operations::awaited_marks() const {
    std::vector<std::string> targets;
    for (auto const& [id, open] : open_)
        if (open.command.verb == Verb::outdate && open.command.on) targets.push_back(open.command.target);
    return targets;
}

void Operations::leader_lost(Effects& out) {
    for (auto it = open_.begin(); it != open_.end();) {
        if (it->second.sent && !it->second.accepted) {
            out.push_back(update_of(it->first, Outcome::failed, reasons::command_leader_lost()));
            it = open_.erase(it);
        } else {
            ++it;
        }
    }
}

// ---- what has become of it ------------------------------------------------------------------------------------------------------

namespace {

struct Looked {
    GroupSpec const* group = nullptr;
    ResourceSpec const* resource = nullptr;
    GroupDecision const* decision = nullptr;
    Report const* report = nullptr;  // the owner's
    bool could_move = false;         // the other node is there, and could have it
    Reason held_back{};              // why its owner starts nothing of it, and it stays there; empty: no reason
};

// A server that is only now starting may turn out to be current, or be chosen by accept-loss="auto".
bool copy_may_return(GroupSpec const& group, Report const* owner) {
    ResourceSpec const* const replicated = replicated_resource(group);
    if (!replicated || !owner || !owner->copies.contains(replicated->name)) return false;
    CopyState const& state = owner->copies.at(replicated->name).state;
    if (replicated->traits.agent_replicates) return !state.cannot_start;  // The agent sets its score some time after the start.
    return state.role != CopyRole::replica && !state.cannot_start && !state.needs_rebuild;
}

CopyState const* copy_state_on(Operations::View const& v, ResourceSpec const& resource, NodeIndex node) {
    Report const* const report = v.reports[at(node)];
    return report && report->copies.contains(resource.name) ? &report->copies.at(resource.name).state : nullptr;
}

// With accept-loss="auto", the leader chooses a copy as soon as both servers have started. After `copy use`, one is enough.
bool copy_will_be_chosen(Operations::View const& v, GroupSpec const& group) {
    ResourceSpec const* const replicated = replicated_resource(group);
    if (replicated && v.acting->copies.contains(replicated->name)) {
        CopyRecord const& record = v.acting->copies.at(replicated->name);
        CopyState const* const state = copy_state_on(v, *replicated, record.last_primary);
        if (CopyOrders::read(record.properties).chosen[at(record.last_primary)]) return state && !state->cannot_start;
    }
    return replicated && replicated->replication.accepts_loss && std::ranges::all_of(std::array{NodeIndex::a, NodeIndex::b}, [&](NodeIndex node) {
        CopyState const* const state = copy_state_on(v, *replicated, node);
        auto const record = v.acting->copies.find(replicated->name);
        if (!state || record == v.acting->copies.end() || record->second.is_current(node)) return false;
        return !state->cannot_start || node != record->second.last_primary;
    });
}

Looked look(Operations::View const& v, Found const& f) {
    Looked l{f.group, f.resource, nullptr, nullptr};
    if (!f.group) return l;
    auto const it = v.acting->groups.find(f.group->name);
    if (it == v.acting->groups.end()) return l;
    l.decision = &it->second;
    l.report = v.reports[at(it->second.owner)];
    NodeIndex const elsewhere = other(it->second.owner);
    Report const* const there = v.reports[at(elsewhere)];
    l.could_move = there && !there->giving_up && !there->leaving && !v.acting->paused[at(elsewhere)] && possible_now(*f.group, *v.acting, elsewhere) &&
                   !blocked_only_on(v.spec, *f.group, it->second, {there}, {l.report});
    for (auto const& r : f.group->resources) {
        auto const e = l.report ? l.report->resources.find(r.name) : decltype(l.report->resources.end()){};
        bool const waits = l.report && e != l.report->resources.end() && e->second.blocked && e->second.state == ResourceState::offline;
        bool const moves = group_needs(r, it->second) && l.could_move && !is_blocked(v.spec, r, {there});
        if (waits && !moves) l.held_back = reasons::command_resource_waiting(r.name, name_of(v.spec, it->second.owner), e->second.message);
    }
    if (std::string const* const mirror = old_copy(*f.group, *v.acting, it->second.owner); mirror && !l.could_move && (marked_resource(*f.group, *mirror) || (!copy_may_return(*f.group, l.report) && !copy_will_be_chosen(v, *f.group))))
        l.held_back = reasons::command_replica_outdated(f.group->name, *mirror, name_of(v.spec, it->second.owner), name_of(v.spec, elsewhere));
    if (ResourceSpec const* const replicated = replicated_resource(*f.group); replicated) {
        Reason const choice = awaited_copy_choice(v, *replicated);
        if (choice && (!f.resource || with_dependencies(*f.group, f.resource->name).contains(replicated->name))) l.held_back = choice;
    }
    return l;
}

Looked look(Operations::View const& v, std::string const& target) { return look(v, find_by_name(v.spec, target)); }

ResourceReport const* report_of(Looked const& l, std::string const& name) {
    if (!l.report) return nullptr;
    auto const it = l.report->resources.find(name);
    return it == l.report->resources.end() ? nullptr : &it->second;
}

constexpr Duration owner_awaited = std::chrono::seconds(10);  // that says nothing: it may have joined just now, or its group is about to be taken over

// Everything of the group that isn't held offline, nor needs what is, is online; `stuck` names what has given up.
bool group_online(Looked const& l, Reason* stuck) {
    bool all = true;
    auto down = with_dependents(*l.group, l.decision->held_offline);
    for (auto const& [resource, hold] : l.decision->holds)
        if (hold.keeps_stopped()) down.insert(resource);
    for (auto const& r : l.group->resources) {
        if (down.contains(r.name) || (l.group->possible[at(l.decision->owner)] && !r.possible[at(l.decision->owner)])) continue;
        auto const* e = report_of(l, r.name);
        all = all && e && e->state == ResourceState::online;
        if (stuck && e && e->state == ResourceState::failed && e->retry_wall_ms != 0) *stuck = reasons::command_resource_failed(r.name, e->message);
    }
    if (stuck && !all && l.held_back) *stuck = l.held_back;
    return all;
}

Reason confirmation_reminder(Command const& apply) { return reasons::apply_awaits_confirmation((apply.confirm_ms + 999) / 1000); }

}  // namespace

bool Operations::owner_is_away(View const& view, Report const* owners, Open& o) {
    if (owners) o.silent_since.reset();
    else if (!o.silent_since) o.silent_since = view.now.mono;
    return !owners && view.now.mono - *o.silent_since > owner_awaited;
}

Operations::Verdict Operations::judge_online(View const& view, Open& o) const {
    Looked const l = look(view, o.command.target);
    if (!l.decision) return {Outcome::failed, reasons::command_target_removed(o.command.target)};
    // The command has released these. clusterd takes a damaged filesystem offline again, and the group is then not online.
    auto const is_held = [&l](ResourceSpec const& r) {
        return (l.resource ? &r == l.resource : r.traits.on_shared_disk) && l.decision->held_offline.contains(r.name);
    };
    if (std::ranges::any_of(l.group->resources, is_held)) return {Outcome::failed, reasons::online_overridden()};
    Reason stuck = l.held_back;
    bool done = false;
    if (l.resource) {
        auto const* e = report_of(l, l.resource->name);
        done = e && e->state == ResourceState::online;
        for (auto const& n : with_dependencies(*l.group, l.resource->name)) {
            auto const* d = report_of(l, n);
            if (d && d->state == ResourceState::failed && d->retry_wall_ms != 0) stuck = reasons::command_resource_failed(n, d->message);
        }
    } else {
        done = group_online(l, &stuck);
    }
    if (done) return {Outcome::done, reasons::online_done(o.command.target, name_of(view.spec, l.decision->owner))};
    if (l.decision->maintenance_until != 0) return {Outcome::failed, reasons::command_interrupted_by_maintenance()};
    bool const current = l.report && l.report->under >= o.under;
    bool const moves_yet = l.report && l.could_move && may_fail_over(*l.group, *l.decision, *l.report, view.now.wall_ms);
    if (current && stuck && !l.decision->draining_to && !moves_yet) return {Outcome::failed, stuck};
    if (current && !l.decision->wanted_online) return {Outcome::failed, reasons::online_overridden()};
    if (owner_is_away(view, l.report, o)) return {Outcome::failed, reasons::online_owner_unreachable(name_of(view.spec, l.decision->owner))};
    return {};
}

Operations::Verdict Operations::judge_offline(View const& view, Open& o) const {
    Looked const l = look(view, o.command.target);
    if (!l.decision) return {Outcome::done, reasons::command_target_removed(o.command.target)};
    auto const stopped = [&](std::string const& n) {
        auto const* e = report_of(l, n);
        return e && e->stopped;
    };
    bool done = l.report && l.report->under >= o.under && !l.decision->draining_to;  // where it goes it may have begun
    if (l.resource) {
        for (auto const& n : with_dependents(*l.group, l.resource->name)) done = done && stopped(n);
    } else {
        for (auto const& r : l.group->resources) done = done && stopped(r.name);
    }
    if (done) return {Outcome::done, reasons::offline_done(o.command.target)};
    if (l.decision->maintenance_until != 0) return {Outcome::failed, reasons::command_interrupted_by_maintenance()};
    bool const reversed = l.decision->wanted_online && (!l.resource || !l.decision->held_offline.contains(l.resource->name));
    if (reversed) return {Outcome::failed, reasons::offline_overridden()};
    if (owner_is_away(view, l.report, o)) {
        std::string const& owner = name_of(view.spec, l.decision->owner);
        if (!view.quorum) return {Outcome::failed, reasons::offline_unconfirmed(owner)};
        return {Outcome::done, reasons::offline_owner_unreachable(owner)};
    }
    return {};
}

Operations::Verdict Operations::judge_move(View const& view, Open& o) const {
    Looked const l = look(view, o.command.target);
    if (!l.decision) return {Outcome::failed, reasons::command_target_removed(o.command.target)};
    auto const to = find_node(view.spec, o.command.to);
    Reason stuck;
    bool const online = group_online(l, &stuck);
    if (!online && !o.away) o.away = view.now.mono;
    if (l.decision->owner == to && !l.decision->draining_to) {
        auto const still_moves = [&](GroupSpec const& g) {
            Looked const companion = look(view, Found{&g, nullptr});
            return companion.decision && companion.decision->draining_to == to;
        };
        if (any_companion(view.spec, *l.group, still_moves)) return {};
        if (std::string const failing = failing_checks(view.spec, *l.group, l.report); online && !failing.empty())
            return {Outcome::done, reasons::move_done_with_failing_checks(o.command.target, o.command.to, failing)};
        if (!l.decision->wanted_online) return {Outcome::done, reasons::move_done_offline(o.command.target, o.command.to)};
        if (auto const& held = l.decision->held_offline; online && !held.empty()) return {Outcome::done, reasons::move_done_partly_offline(o.command.target, o.command.to, *held.begin())};
        if (auto const& holds = l.decision->holds; online && !holds.empty() && holds.begin()->second.keeps_stopped()) return {Outcome::done, reasons::move_done_partly_offline(o.command.target, o.command.to, holds.begin()->first)};
        if (online && !o.away) return {Outcome::done, reasons::move_done_without_downtime(o.command.target, o.command.to)};
        if (online) return {Outcome::done, reasons::move_done(o.command.target, o.command.to, to_ms(view.now.mono - *o.away))};
        if (l.report && l.report->under >= o.under && stuck) return {Outcome::failed, stuck};
        if (l.decision->maintenance_until != 0) return {Outcome::failed, reasons::command_interrupted_by_maintenance()};
        if (owner_is_away(view, l.report, o)) return {Outcome::failed, reasons::move_owner_unreachable(o.command.to)};
        return {};
    }
    if (GroupCause const cause = l.decision->draining_to ? GroupCause{} : decode_cause(l.decision->cause); cause.kind == GroupCause::Kind::warm_start_failed)
        return {Outcome::failed, reasons::move_cancelled_by_warm_start(o.command.target, name_of(view.spec, l.decision->owner), reason_for(cause))};
    if (l.decision->draining_to != to) return {Outcome::failed, reasons::move_cancelled(describe_cause(l.decision->cause))};
    return {};
}

// Is any group so? There may be a thousand, and each that comes online is a reason to ask: those before the one found last time are asked last.
template <class Is>
bool Operations::any_group(View const& view, Open& o, Is const& is) {
    auto const& all = view.spec.groups;
    auto const found = [&](std::size_t from) {
        for (std::size_t i = from; i < all.size(); ++i)
            if (is(all[i])) return o.awaited = i, true;
        return false;
    };
    return found(o.awaited) || found(0);
}

Operations::Verdict Operations::judge_drained(View const& view, Open& o) const {
    auto const node = find_node(view.spec, o.command.target);
    bool const pausing = o.command.verb == Verb::pause;
    if (!node) return {Outcome::failed, reasons::command_target_removed(o.command.target)};
    bool const moves = pausing ? o.command.drain : o.command.failback;
    if (!moves) return {Outcome::done, pausing ? reasons::pause_done(o.command.target) : reasons::resume_done(o.command.target)};
    NodeIndex const to = pausing ? other(*node) : *node;
    if (owner_is_away(view, view.reports[at(to)], o)) return {Outcome::failed, reasons::drain_target_unreachable(name_of(view.spec, to))};
    if (!view.reports[at(to)]) return {};
    Verdict stays;
    bool const wait = any_group(view, o, [&](GroupSpec const& g) {
        auto const it = view.acting->groups.find(g.name);
        if (it == view.acting->groups.end()) return false;
        GroupDecision const& d = it->second;
        if (d.draining_to) return true;
        bool const was_cancelled = d.drained_from == node && g.possible[at(to)] && old_storage(g, *view.acting, to);
        if (pausing ? d.owner == node && (was_cancelled || possible_now(g, *view.acting, other(*node))) : d.drained_from == node && d.owner != node && possible_now(g, *view.acting, *node)) {
            std::string const& owner = name_of(view.spec, d.owner);
            stays = {Outcome::failed, d.maintenance_until != 0 ? reasons::group_stays_in_maintenance(g.name, owner) : reasons::group_did_not_move(g.name, owner, describe_cause(d.cause))};
            return true;
        }
        Reason stuck;
        bool const moved = d.drained_from == node || (!pausing && d.owner == node);
        return moved && d.wanted_online && d.maintenance_until == 0 && !group_online(look(view, Found{&g, nullptr}), &stuck) && !stuck;
    });
    if (wait) return stays;
    return {Outcome::done, pausing ? reasons::drain_done(o.command.target) : reasons::resume_with_failback_done(o.command.target)};
}

// A program that exits at once is online for a moment after each start, and that is no success.
bool Operations::watches_new_resources(View const& view, Open& o) {
    Duration const watched = view.now.mono - o.started.emplace(o.started.value_or(view.now.mono));
    return any_group(view, o, [&](GroupSpec const& g) {
        Looked const l = o.groups.contains(g.name) ? look(view, Found{&g, nullptr}) : Looked{};
        return l.decision && std::ranges::any_of(l.decision->on_probation, [&](std::string const& name) {
            ResourceReport const* const e = report_of(l, name);
            if (!e || e->state != ResourceState::online || e->probation == Probation::none) return false;
            return watched < (e->probation == Probation::failed ? 2 * probation_time : std::chrono::seconds(1));
        });
    });
}

// Both nodes act on it, and what it changes has found its place: is online, or has failed, or isn't wanted.
Operations::Verdict Operations::judge_applied(View const& view, Open& o) const {
    if (view.acting->config->hash != o.command.config->hash) return {Outcome::done, reasons::apply_superseded()};
    if (view.config->hash != o.command.config->hash) return {};
    for (auto n : {NodeIndex::a, NodeIndex::b})
        if (view.reports[at(n)] && view.reports[at(n)]->under < o.under) return {};
    auto const at_rest = [&](GroupSpec const& g, Reason& stuck) {
        if (!o.groups.contains(g.name)) return true;
        Looked const l = look(view, Found{&g, nullptr});
        if (!l.decision) return false;  // about to be placed
        if (!l.decision->wanted_online || l.decision->maintenance_until != 0 || !l.report) return true;  // no report: its owner is gone, and nobody can take it
        return group_online(l, &stuck) || (stuck && !l.decision->draining_to);
    };
    if (any_group(view, o, [&](GroupSpec const& g) { Reason stuck; return !at_rest(g, stuck); })) return {};
    std::string failed;
    for (auto const& g : view.spec.groups) {
        Reason stuck;
        if (at_rest(g, stuck) && stuck) failed += (failed.empty() ? "" : "; ") + text_of(stuck);
    }
    if (!failed.empty()) return {Outcome::failed, reasons::apply_left_resources_offline(failed)};
    if (view.acting->unconfirmed.until_wall_ms != 0)
        return {Outcome::done, confirmation_reminder(o.command)};
    if (watches_new_resources(view, o)) return {};
    return {Outcome::done, reasons::apply_done()};
}

Operations::Verdict Operations::judge(View const& view, Open& o) const {
    switch (o.command.verb) {
    case Verb::online: return judge_online(view, o);
    case Verb::offline: return judge_offline(view, o);
    case Verb::move: return judge_move(view, o);
    case Verb::fail:
    case Verb::reset: {
        Looked const l = look(view, o.command.target);
        if (l.report && l.report->under < o.under) return {};
        return {Outcome::done, o.command.verb == Verb::fail ? reasons::fail_done(o.command.target) : reasons::reset_done(o.command.target)};
    }
    case Verb::pause:
    case Verb::resume: return judge_drained(view, o);
    case Verb::apply: return judge_applied(view, o);
    case Verb::confirm: return {Outcome::done, reasons::confirm_done()};
    case Verb::hold: return {Outcome::done, reasons::hold_done(o.command.target)};
    case Verb::accept_loss:
    case Verb::discard:
    case Verb::use:
    case Verb::rebuild:
    case Verb::verify: {
        auto const [outcome, reason] = copy_command_outcome(view, o.command);
        return {outcome, reason};
    }
    case Verb::outdate:
        if (o.command.on) return {Outcome::done, reasons::outdate_done(o.command.target, o.command.to)};
        return {Outcome::done, reasons::outdate_clear_done(o.command.target)};
    case Verb::maintenance: {
        std::string const what = o.command.target.empty() ? "every group" : o.command.target;
        return {Outcome::done, o.command.on ? reasons::maintenance_on_done(what) : reasons::maintenance_off_done(what)};
    }
    }
    return {};
}

void Operations::tell_progress(View const& view, Open& o, Effects& out) const {
    Verb const verb = o.command.verb;
    if (verb == Verb::apply || verb == Verb::confirm || verb == Verb::outdate || verb == Verb::hold || is_copy_verb(verb) || verb == Verb::pause || verb == Verb::resume) return;  // of no group or resource
    Looked const l = look(view, o.command.target);
    if (!l.group || !l.decision) return;
    for (auto n : {NodeIndex::a, NodeIndex::b}) {
        if (!view.reports[at(n)]) continue;
        for (auto const& r : l.group->resources) {
            auto const it = view.reports[at(n)]->resources.find(r.name);
            if (it == view.reports[at(n)]->resources.end()) continue;
            std::string const state = word(it->second.state);
            std::string& told = o.told[name_of(view.spec, n) + "/" + r.name];
            if (told.empty()) {
                told = state;
            } else if (told != state) {
                told = state;
                std::string const &node = name_of(view.spec, n), &message = it->second.message;
                Reason const progress = message.empty() ? reasons::command_progress(r.name, state, node)
                                                        : reasons::command_progress_with_message(r.name, state, node, message);
                out.push_back(update_of(o.command.id, Outcome::running, progress));
            }
        }
    }
}

void Operations::observe(View const& view, Effects& out) {
    if (!view.acting) return;
    for (auto it = open_.begin(); it != open_.end();) {
        Open& o = it->second;
        bool const visible = o.accepted && view.acting->id >= o.under;
        if (o.sent) tell_progress(view, o, out);
        if (visible && o.command.confirm_ms > 0 && view.acting->unconfirmed.until_wall_ms != 0 && !std::exchange(o.told_to_confirm, true))  // not only once all is online: that may be too late
            out.push_back(update_of(it->first, Outcome::running, confirmation_reminder(o.command)));
        Verdict const v = visible ? judge(view, o) : Verdict{};
        if (v.outcome == Outcome::running) {
            ++it;
            continue;
        }
        out.push_back(update_of(it->first, v.outcome, v.reason));
        it = open_.erase(it);
    }
}

}  // namespace clusterd
