#include "clusterd/core/node/reconfiguration.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/probation.hpp"
#include "clusterd/core/model/protection.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

using ResourceNames = Reconfiguration::Resources;

// Writing the new configuration into a decision.

// A resource that an operator took offline, alone or with its group, stays offline when it moves to another group. If that group
// has no decision yet, the resource stays listed in its old group, where the planner finds it. Returns those resources.
ResourceNames carry_holds_to_new_groups(Spec const& before, Spec const& after, Decision& decision) {
    OtherGroups const changed = other_groups(before, after);
    ResourceNames parked;
    if (changed.was.empty() || changed.is.empty()) return parked;  // Groups were only added, or only removed.
    ResourcesByName const places = resources_by_name(changed.is);
    for (GroupSpec const& group : before.groups) {
        auto const from = decision.groups.find(group.name);
        if (from == decision.groups.end()) continue;
        for (ResourceSpec const& resource : group.resources) {
            auto const place = places.find(resource.name);
            bool const moves = place != places.end() && place->second.group->name != group.name;
            if (!moves || (from->second.wanted_online && !from->second.held_offline.contains(resource.name))) continue;
            auto const to = decision.groups.find(place->second.group->name);
            bool const is_placed = to != decision.groups.end();
            (is_placed ? to : from)->second.held_offline.insert(resource.name);
            if (!is_placed) parked.insert(resource.name);
        }
    }
    return parked;
}

void forget_removed_resources(Spec const& after, ResourceNames const& parked, Decision& decision) {
    GroupsByName const groups = groups_by_name(after);
    for (auto& [name, group] : decision.groups) {
        auto const known = groups.find(name);
        if (known == groups.end()) continue;  // The planner removes the whole group.
        auto const removed = [&members = known->second->resources](std::string const& resource) {
            return std::none_of(members.begin(), members.end(),
                                [&](ResourceSpec const& member) { return member.name == resource; });
        };
        std::erase_if(group.held_offline, [&](std::string const& held) { return removed(held) && !parked.contains(held); });
        std::erase_if(group.fail_orders, [&](auto const& order) { return removed(order.first); });
        std::erase_if(group.reset_orders, [&](auto const& order) { return removed(order.first); });
    }
}

// A copied directory keeps its data under a new name, so its mark must follow.
void carry_marks_to_new_names(Spec const& before, Spec const& after, Decision& decision) {
    std::map<std::string, OldCopy> by_path;
    for (auto const& [name, mark] : decision.old_copies)
        if (ResourceSpec const* const old = find_by_name(before, name).resource; old && old->traits.copied)
            by_path[old->attributes.at("path")] = mark;
    std::map<std::string, OldCopy> carried;
    for (GroupSpec const& group : after.groups) {
        for (ResourceSpec const& resource : group.resources) {
            auto const mark = resource.traits.copied ? by_path.find(resource.attributes.at("path")) : by_path.end();
            if (mark != by_path.end()) carried[resource.name] = mark->second;
        }
    }
    auto const was_carried = [&](auto const& entry) {
        ResourceSpec const* const old = find_by_name(before, entry.first).resource;
        return old && old->traits.copied && std::ranges::any_of(carried, [&](auto const& c) { return c.second == entry.second; });
    };
    std::erase_if(decision.old_copies, was_carried);
    for (auto& [name, mark] : carried) decision.old_copies[name] = std::move(mark);
}

void put_configuration(Command const& command, std::int64_t wall_ms, Decision& decision) {
    begin_probations(*command.config, decision);
    decision.unconfirmed = {};
    if (command.confirm_ms > 0) decision.unconfirmed = {wall_ms + command.confirm_ms, command.confirm_ms, decision.config->xml};
    decision.origin = {decision.origin.revision + 1, wall_ms, command.user, command.reason};
    Spec const& after = command.config->spec;
    LiveSteps::switch_to(after, decision);
    ResourceNames const parked = carry_holds_to_new_groups(decision.config->spec, after, decision);
    forget_removed_resources(after, parked, decision);
    carry_marks_to_new_names(decision.config->spec, after, decision);
    decision.config = command.config;
    decision.making_way.clear();
}

// What keeps resources from stopping.

bool is_failed_but_present(ResourceReport const& resource) {
    return resource.state == ResourceState::failed && !resource.stopped;
}

bool any_may_be_stuck(PlanView const& view, ResourceNames const& resources) {
    auto const stuck = [&](auto const& entry) { return is_failed_but_present(entry.second) && resources.contains(entry.first); };
    return std::any_of(view.reports.begin(), view.reports.end(), [&](Report const* report) {
        return report && std::any_of(report->resources.begin(), report->resources.end(), stuck);
    });
}

// A failed resource is cleaned up as soon as its dependents have stopped. If it is still present then, killing it has failed.
bool could_not_be_killed(std::string const& resource, GroupSpec const& group, Report const& report) {
    auto const found = report.resources.find(resource);
    if (found == report.resources.end() || !is_failed_but_present(found->second)) return false;
    ResourceNames dependents = with_dependents(group, resource);
    dependents.erase(resource);
    return std::all_of(dependents.begin(), dependents.end(), [&](std::string const& name) {
        auto const dependent = report.resources.find(name);
        return dependent == report.resources.end() || dependent->second.stopped;
    });
}

// This concerns groups that do not stop when their node's permit expires. The peer may never be fenced (see fencing.cpp).
bool lost_peer_may_run(PlanView const& view, Decision const& decision, GroupSpec const& group) {
    auto const decided = decision.groups.find(group.name);
    if (decided == decision.groups.end()) return false;
    bool const had_it = decided->second.owner != view.self || view.released->contains(group.name);
    return !view.joined && !view.peer_stopped && had_it && waits_for_fence(group);
}

// Nobody should wait for a resource that will not stop, and no other resource should be stopped for nothing.
Reason obstacle_to_stopping(PlanView const& view, Decision const& decision, ResourceNames const& resources) {
    auto const in_maintenance = [](auto const& group) { return group.second.maintenance_until != 0; };
    bool const any_in_maintenance = std::any_of(decision.groups.begin(), decision.groups.end(), in_maintenance);
    // This is the usual case, and it needs no lookup of thousands of names.
    if (resources.empty() || (view.joined && !any_in_maintenance && !any_may_be_stuck(view, resources))) return {};
    ResourcesByName const places = resources_by_name(decision.config->spec, resources);
    for (std::string const& name : resources) {
        GroupSpec const& group = *places.at(name).group;
        auto const decided = decision.groups.find(group.name);
        if (decided != decision.groups.end() && in_maintenance(*decided))
            return reasons::apply_needs_maintenance_off(name, group.name);
        if (lost_peer_may_run(view, decision, group))
            return reasons::apply_needs_fencing(name, name_of(view.spec, other(view.self)));
        for (Report const* report : view.reports) {
            if (!report || !could_not_be_killed(name, group, *report)) continue;
            return reasons::apply_cannot_stop_resource(name, name_of(view.spec, report->node), report->resources.at(name).message);
        }
    }
    return {};
}

bool reports_way_free(Report const* report, Decision const& base) {
    if (!report || report->under != base.id) return false;
    return std::all_of(base.making_way.begin(), base.making_way.end(), [&](std::string const& name) {
        auto const found = report->resources.find(name);
        auto const copy = report->copies.find(name);
        if (copy != report->copies.end() && copy->second.state.role != CopyRole::stopped) return false;
        return found != report->resources.end() && found->second.stopped;
    });
}

bool way_is_free(PlanView const& view, Decision const& base) {
    if (!reports_way_free(view.reports[at(view.self)], base)) return false;
    if (view.joined) return reports_way_free(view.reports[at(other(view.self))], base);
    auto const may_run_there = [&](std::string const& name) {
        Found const found = find_by_name(view.spec, name);
        return found.group && lost_peer_may_run(view, base, *found.group);
    };
    return view.may_take_over && std::none_of(base.making_way.begin(), base.making_way.end(), may_run_there);
}

// One disk can take the place of another without a suspension (vote_list.cpp). But only an
// unused disk gets the vote in that way, so a change that may be rolled back, and the rollback itself, suspend the vote.
bool swaps_disks_directly(Command const& command, Decision const& draft) {
    bool const part_of_trial = command.confirm_ms > 0 || command.config->xml == draft.unconfirmed.previous_xml;
    return draft.config->spec.quorum_disk && command.config->spec.quorum_disk && !part_of_trial;
}

Reason refusal_of_difference(PlanView const& view, Command const& command, Decision const& draft, ConfigChange const& difference,
                             ResourceNames const& stopping) {
    if (!difference.fixed.empty()) return reasons::apply_changes_fixed_settings(listed(difference.fixed));
    if (command.confirm_ms > 0 && draft.config->xml.size() > longest_unconfirmed_xml)
        return reasons::apply_too_large_for_confirm(longest_unconfirmed_xml);
    if (difference.other_quorum && swaps_disks_directly(command, draft)) {
        if (!view.joined) return reasons::quorum_change_needs_peer(name_of(view.spec, other(view.self)));
        if (!stopping.empty()) return reasons::quorum_change_not_separate(listed(stopping));
    }
    return obstacle_to_stopping(view, draft, stopping);
}

}  // namespace

Reason Reconfiguration::refusal_before_comparing(PlanView const& view, Command const& command, Decision const& draft) const {
    if (!command.config) return reasons::apply_unreadable_on_leader(name_of(view.spec, view.self));
    if (Command const* const earlier = pending())
        return earlier->user.empty() ? reasons::apply_in_progress() : reasons::apply_in_progress_by_user(earlier->user);
    if (command.base != Hash{} && draft.config->hash != command.base) return reasons::apply_base_changed();
    if (command.id.starts_with(revert_id) && draft.unconfirmed.until_wall_ms == 0) return reasons::rollback_overtaken_by_confirm();
    return {};
}

Reconfiguration::Verdict Reconfiguration::begin(PlanView const& view, QueuedCommand const& request, Decision& draft) {
    Command const& command = request.command;
    if (Reason refusal = refusal_before_comparing(view, command, draft)) return {Progress::refused, std::move(refusal)};
    if (command.config->hash == draft.config->hash) {
        // Applying a configuration that is on trial, without a new trial, confirms it.
        bool const confirms = draft.unconfirmed.until_wall_ms != 0 && command.confirm_ms == 0;
        if (!confirms) return {Progress::unchanged, reasons::apply_already_active()};
        draft.unconfirmed = {};
        return {Progress::decided};
    }
    // An earlier command may just have put another configuration into this draft.
    ConfigChange const difference = compare(draft.config->spec, command.config->spec);
    Resources stopping = difference.makes_way();
    if (Reason refusal = refusal_of_difference(view, command, draft, difference, stopping))
        return {Progress::refused, std::move(refusal)};
    SteppedSettings const stepped{difference.other_timing, difference.other_links,
                                  difference.other_quorum && !swaps_disks_directly(command, draft)};
    if (Reason refusal = steps_.refusal(stepped, command.config->spec)) return {Progress::refused, std::move(refusal)};
    if (stepped.any()) {
        LiveSteps::announce(stepped, command.config->spec, draft);
        pending_ = Pending{request, std::move(stopping), stepped, Phase::announced, node_.membership.term()};
        return {Progress::announced};
    }
    if (stopping.empty()) {
        put_configuration(command, view.now.wall_ms, draft);
        return {Progress::decided};
    }
    draft.making_way = stopping;
    pending_ = Pending{request, std::move(stopping), stepped};
    return {Progress::pending};
}

// A pending change still needs what it has announced.
Transition Reconfiguration::settled(Transition transition) const {
    if (!pending_ || !pending_->stepped.any()) steps_.settle_timing_and_links(transition);
    if (!pending_ || pending_->phase != Phase::withdrawing_vote) steps_.resume_vote(transition);
    return transition;
}

bool Reconfiguration::observe() {
    steps_.observe();
    DecisionPtr const& base = node_.replication.base();
    return base && base->transition.in_progress() && settled(base->transition) != base->transition;
}

bool Reconfiguration::has_stopped_all(PlanView const& view) const {
    return pending_->phase != Phase::announced && (pending_->stopping.empty() || way_is_free(view, *node_.replication.base()));
}

bool Reconfiguration::take_step(PlanView const& view, Decision& draft) {
    Transition const before = std::exchange(draft.transition, settled(draft.transition));
    if (draft.transition != before) return true;
    if (!pending_ || !pending_->stepped.any() || !steps_.both_have_base()) return false;
    if (pending_->phase == Phase::announced) {
        if (steps_.unmet_condition(pending_->stepped, pending()->config->spec)) return false;
        pending_->phase = Phase::stopping;
        draft.making_way = pending_->stopping;
        if (!pending_->stopping.empty()) return true;
    }
    if (pending_->phase != Phase::stopping || !pending_->stepped.vote || !has_stopped_all(view)) return false;
    pending_->phase = Phase::withdrawing_vote;
    draft.transition.vote_suspended = true;
    return true;
}

std::optional<QueuedCommand> Reconfiguration::finish(PlanView const& view, Decision& draft) {
    DecisionPtr const& base = node_.replication.base();
    if (!pending_ || !base || !has_stopped_all(view) || lost_its_decision(*base)) return {};
    if (pending_->stepped.vote && (pending_->phase != Phase::withdrawing_vote || !steps_.vote_is_withdrawn())) return {};
    put_configuration(pending_->request.command, view.now.wall_ms, draft);
    return abandon();
}

bool Reconfiguration::lost_its_decision(Decision const& base) const {
    if (!pending_) return false;
    if (pending_->stepped.any() && (!node_.joined() || pending_->term != node_.membership.term())) return true;
    return pending_->phase != Phase::announced && base.making_way != pending_->stopping;
}

std::optional<QueuedCommand> Reconfiguration::abandon() {
    if (!pending_) return {};
    QueuedCommand request = std::move(pending_->request);
    pending_.reset();
    return request;
}

bool Reconfiguration::undo_stale_change(Decision& draft) const {
    // A configuration that was found but never committed must not take away the quorum disk that gives this node its permit.
    if (!node_.joined() && node_.replication.base_unproven() && draft.config) {
        Spec const& found = draft.config->spec;
        // After a suspension no disk has a vote, so the configuration can take none away.
        bool const other_disk = found.quorum_disk != node_.spec().quorum_disk || found.witness != node_.spec().witness;
        bool const peer_waits = node_.spec().timing.permit <= timing_in_force(&draft, found).longest_permit();
        if (other_disk && !draft.transition.vote_suspended && peer_waits) {
            LiveSteps::switch_to(node_.spec(), draft);
            carry_marks_to_new_names(found, node_.spec(), draft);
            draft.config = node_.config;
            return true;
        }
    }
    if (pending_ || draft.making_way.empty()) return false;
    draft.making_way.clear();
    return true;
}

Reason Reconfiguration::obstacle(PlanView const& view, Decision const& base) const {
    if (!pending_) return {};
    if (pending_->phase == Phase::announced && steps_.has_waited_too_long())
        if (Reason unmet = steps_.unmet_condition(pending_->stepped, pending()->config->spec)) return unmet;
    return obstacle_to_stopping(view, base, pending_->stopping);
}

// It picks the middle one. Whether the resources stop in the order of their names or in reverse, half have stopped by then.
void Reconfiguration::pick_resource_to_wait_for(PlanView const& view) {
    if (!pending_) return;
    pending_->awaited.reset();
    if (pending_->phase == Phase::announced) return;
    std::vector<std::string const*> running;
    for (Report const* report : view.reports) {
        if (!report) continue;
        auto stopping = pending_->stopping.begin();  // Both lists are sorted by name, so one pass over each is enough.
        for (auto const& [name, resource] : report->resources) {
            if (resource.stopped) continue;
            while (stopping != pending_->stopping.end() && *stopping < name) ++stopping;
            if (stopping == pending_->stopping.end()) break;
            if (*stopping != name) continue;
            if (is_failed_but_present(resource)) return;  // It may be stuck, so every step has to check it.
            running.push_back(&name);
        }
    }
    if (!running.empty()) pending_->awaited = *running[running.size() / 2];
}

bool Reconfiguration::is_still_waiting(PlanView const& view) const {
    auto const still_runs = [this](Report const* report) {
        if (!report || !pending_->awaited) return false;
        auto const found = report->resources.find(*pending_->awaited);
        return found != report->resources.end() && !found->second.stopped;
    };
    return pending_ && std::any_of(view.reports.begin(), view.reports.end(), still_runs);
}

}  // namespace clusterd
