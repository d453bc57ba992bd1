#include "clusterd/core/placement/hold_rules.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"

#include <algorithm>

namespace clusterd {
namespace {

void plan_hold_event(std::vector<PlannedEvent>& events, Severity severity, GroupSpec const& group, Reason const& reason) {
    events.push_back({severity, group.name, text_of(reason), EventKind::held, {}, false, reason.code});
}

bool is_shutting_down(Report const* report) {
    return report != nullptr && report->shuts_down && report->leaving;
}

bool reports_a_hold(GroupSpec const& group, Report const* report) {
    return report != nullptr && std::ranges::any_of(group.resources, [report](ResourceSpec const& resource) {
               auto const found = can_be_held(resource) ? report->resources.find(resource.name) : report->resources.end();
               return found != report->resources.end() && found->second.held;
           });
}

// A database's hold is made by a command, and its server runs until the owner has acted on that.
void follow_report(PlanView const& view, GroupSpec const& group, GroupDecision& next, std::vector<PlannedEvent>& events) {
    Report const& report = *view.reports[at(next.owner)];
    std::string const& owner = name_of(view.spec, next.owner);
    for (ResourceSpec const& resource : group.resources) {
        auto const reported = report.resources.find(resource.name);
        if (!can_be_held(resource) || reported == report.resources.end()) continue;
        auto const hold = next.holds.find(resource.name);
        bool const keeps_stopped = hold != next.holds.end() && hold->second.keeps_stopped();
        if (reported->second.held && !keeps_stopped) {
            next.holds[resource.name] = {view.now.wall_ms};
            plan_hold_event(events, Severity::info, group, reasons::hold_began(resource.name, owner));
        } else if (hold != next.holds.end() && !reported->second.held && reported->second.state == ResourceState::online &&
                   !(resource.traits.replicated && keeps_stopped)) {
            next.holds.erase(hold);
            plan_hold_event(events, Severity::info, group, reasons::hold_ended(resource.name, owner));
        }
    }
}

void follow_disabled_units(PlanView const& view, GroupSpec const& group, GroupDecision& next) {
    Report const& report = *view.reports[at(next.owner)];
    for (ResourceSpec const& resource : group.resources) {
        auto const reported = report.resources.find(resource.name);
        if (reported == report.resources.end() || !reported->second.held || !can_be_held(resource)) continue;
        auto const hold = next.holds.find(resource.name);
        if (reported->second.disabled)
            next.holds.try_emplace(resource.name, Hold{view.now.wall_ms}).first->second.disabled_on = next.owner;
        else if (hold != next.holds.end() && hold->second.disabled_on == next.owner && !reported->second.stopped &&
                 reported->second.state == ResourceState::offline)
            hold->second.disabled_on.reset();
    }
}

// No node was lost during the work on that replica, so the shutdown of its own node may end the hold.
Hold hold_of_stopped_replica(PlanView const& view) {
    return {view.now.wall_ms, Hold::Phase::stopped};
}

void end_holds_for_shutdown(PlanView const& view, GroupSpec const& group, GroupDecision& next, std::vector<PlannedEvent>& events) {
    std::erase_if(next.holds, [&](auto const& entry) {
        if (entry.second.phase == Hold::Phase::interrupted || entry.second.disabled_on) return false;
        plan_hold_event(events, Severity::info, group,
                        reasons::hold_ended_by_shutdown(entry.first, name_of(view.spec, next.owner)));
        return true;
    });
}

// A server whose files may be in the middle of a restore is not promoted just because its group has arrived.
void follow_held_replica(PlanView const& view, GroupSpec const& group, GroupDecision& next) {
    ResourceSpec const* const database = replicated_resource(group);
    bool const applies = database != nullptr && !is_shutting_down(view.reports[at(*next.held_replica)]);
    if (applies && next.held_replica != next.owner) return;
    if (applies && can_be_held(*database)) next.holds[database->name] = hold_of_stopped_replica(view);
    next.held_replica.reset();
}

CommandVerdict hold_refusal(Reason const& why) {
    return {false, false, text_of(why), why.code};
}

void hold_server(PlanView const& view, Command const& command, NodeIndex node, GroupDecision& decided) {
    auto const hold = decided.holds.find(command.target);
    bool const is_held = hold != decided.holds.end() && hold->second.keeps_stopped();
    if (node != decided.owner)
        decided.held_replica = command.on ? std::optional(node) : std::nullopt;
    else if (command.on && !is_held)
        decided.holds[command.target] = {view.now.wall_ms, command.briefly ? Hold::Phase::restarting : Hold::Phase::stopped};
    else if (!command.on && is_held)
        hold->second.phase = Hold::Phase::starting;
}

}  // namespace

std::optional<GroupDecision> plan_holds(PlanView const& view, GroupSpec const& group, GroupDecision const& decided, DecisionId id,
                                        std::vector<PlannedEvent>& events) {
    Report const* const report = view.reports[at(decided.owner)];
    if (decided.holds.empty() && !decided.held_replica && !reports_a_hold(group, report)) return std::nullopt;
    GroupDecision next = decided;
    std::erase_if(next.holds, [&group](auto const& entry) {
        auto const resource = std::ranges::find(group.resources, entry.first, &ResourceSpec::name);
        return resource == group.resources.end() || !can_be_held(*resource);
    });
    if (next.held_replica) follow_held_replica(view, group, next);
    if (is_shutting_down(report))
        end_holds_for_shutdown(view, group, next, events);
    else if (report != nullptr && report->under == id)
        follow_report(view, group, next, events);
    if (report != nullptr && report->under == id) follow_disabled_units(view, group, next);
    return next == decided ? std::nullopt : std::optional(std::move(next));
}

// Without data that follows the group, nothing can be half restored, and one machine would start the unit after a crash.
void take_over_holds(PlanView const& view, GroupSpec const& group, GroupDecision& decided, std::vector<PlannedEvent>& events) {
    bool const has_data = std::ranges::any_of(
        group.resources, [](ResourceSpec const& each) { return each.traits.holds_shared_data() || each.traits.replicated; });
    std::erase_if(decided.holds, [has_data](auto const& entry) {
        return (!has_data && !entry.second.disabled_on) || entry.second.phase == Hold::Phase::restarting ||
               entry.second.phase == Hold::Phase::starting;
    });
    for (auto& [resource, hold] : decided.holds) hold.phase = has_data ? Hold::Phase::interrupted : Hold::Phase::stopped;
    if (ResourceSpec const* const database = replicated_resource(group); database != nullptr && decided.held_replica == view.self)
        decided.holds.try_emplace(database->name, hold_of_stopped_replica(view));
    decided.held_replica.reset();
    for (auto const& [resource, hold] : decided.holds)
        plan_hold_event(events, Severity::error, group,
                        hold.phase == Hold::Phase::interrupted
                            ? reasons::hold_interrupted(resource, name_of(view.spec, other(view.self)))
                            : reasons::hold_began(resource, name_of(view.spec, hold.disabled_on.value_or(view.self))));
}

bool is_held_in_place(GroupSpec const& group, GroupDecision const& decided) {
    return !decided.holds.empty() && std::ranges::any_of(group.resources, [&decided](ResourceSpec const& resource) {
        auto const hold = decided.holds.find(resource.name);
        return hold != decided.holds.end() && resource.affects_group &&
               (hold->second.keeps_stopped() || resource.traits.replicated);
    });
}

Reason objection_to_move(Spec const& spec, GroupSpec const& group, GroupDecision const& decided, bool is_forced) {
    if (decided.pinned_to) return reasons::move_of_pinned_group(group.name, name_of(spec, *decided.pinned_to));
    if (is_forced || !decided.wanted_online || decided.draining_to) return {};
    for (auto const& [resource, hold] : decided.holds)
        if (hold.keeps_stopped()) return reasons::move_of_held_group(group.name, resource);
    ResourceSpec const* const database = decided.held_replica ? replicated_resource(group) : nullptr;
    return database == nullptr ? Reason{} : reasons::move_of_held_group(group.name, database->name);
}

CommandVerdict apply_hold_command(PlanView const& view, Command const& command, Decision& decision) {
    Found const found = find_by_name(view.spec, command.target);
    auto const placed = found.group == nullptr ? decision.groups.end() : decision.groups.find(found.group->name);
    if (placed == decision.groups.end()) return hold_refusal(reasons::no_such_group_or_resource(command.target));
    GroupDecision& decided = placed->second;
    if (decided.draining_to && (command.on || found.resource != nullptr))
        return hold_refusal(reasons::hold_during_move(placed->first, name_of(view.spec, *decided.draining_to)));
    GroupDecision const before = decided;
    NodeIndex const node = find_node(view.spec, command.to).value_or(decided.owner);
    if (found.resource == nullptr)
        decided.pinned_to = command.on ? std::optional(decided.owner) : std::nullopt;
    else if (found.resource->traits.replicated && (can_be_held(*found.resource) || node != decided.owner))
        hold_server(view, command, node, decided);
    else
        return hold_refusal(reasons::hold_not_configured(command.target));
    Reason const done = decided == before ? reasons::hold_done(command.target) : Reason{};
    return {true, decided != before, done ? text_of(done) : "", done.code};
}

void end_hold_for_chosen_copy(Spec const& spec, Command const& command, Decision& decision) {
    if (command.verb != Verb::use && command.verb != Verb::accept_loss) return;
    for (auto& [name, decided] : decision.groups)
        if (find_node(spec, command.to) == other(decided.owner)) decided.holds.erase(command.target);
}

void order_held_starts(ResourceSpec const* resource, GroupDecision& decided) {
    for (auto& [name, hold] : decided.holds)
        if (resource == nullptr || resource->name == name) hold.phase = Hold::Phase::starting;
    if (resource == nullptr || resource->traits.replicated) decided.held_replica.reset();
}

}  // namespace clusterd
