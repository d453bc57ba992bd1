#include "clusterd/core/placement/group_role.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/penalty.hpp"
#include "clusterd/core/model/probation.hpp"
#include "clusterd/core/model/warm.hpp"

#include <algorithm>

namespace clusterd {
namespace {

ResourceState reported_state(Report const& report, ResourceSpec const& resource) {
    auto const found = report.resources.find(resource.name);
    return found == report.resources.end() ? ResourceState::unknown : found->second.state;
}

bool serves_clients(GroupSpec const& group, GroupDecision const& decided, Report const& report) {
    std::set<std::string> not_needed = decided.held_offline;
    for (ResourceSpec const& resource : group.resources)
        if (!group_needs(resource, decided) && reported_state(report, resource) != ResourceState::online)
            not_needed.insert(resource.name);
    not_needed = with_dependents(group, std::move(not_needed));
    bool any_online = group.resources.empty();
    for (ResourceSpec const& resource : group.resources) {
        if (not_needed.contains(resource.name) || !resource.possible[at(report.node)]) continue;
        if (decided.holds.contains(resource.name)) continue;
        if (reported_state(report, resource) != ResourceState::online) return false;
        any_online = true;
    }
    return any_online;
}

// Without a permit, a resource in an unknown state has been killed by the emergency stop.
bool still_runs(GroupSpec const& group, RoleFacts const& facts) {
    return std::ranges::any_of(group.resources, [&](ResourceSpec const& resource) {
        ResourceState const state = reported_state(facts.report, resource);
        if (is_clone(resource) || state == ResourceState::offline || state == ResourceState::failed) return false;
        return state != ResourceState::unknown || facts.may_run;
    });
}

bool lacks_precondition(GroupSpec const& group, Report const& report) {
    return std::ranges::any_of(group.resources, [&](ResourceSpec const& resource) {
        auto const found = report.resources.find(resource.name);
        return resource.possible[at(report.node)] && found != report.resources.end() && group_needs(resource, found->second) &&
               found->second.blocked;
    });
}

// A verdict that is missing after a restart of the worker does not end a fault.
bool has_faulty_check(GroupRole role, GroupSpec const& group, Report const& report) {
    auto const* const results = check_results(group, &report);
    for (std::size_t index = 0; index < group.checks.size(); ++index) {
        CheckState const state = results != nullptr ? (*results)[index].state : CheckState::pending;
        bool const fails = state == CheckState::failing || (state == CheckState::pending && role == GroupRole::fault);
        if (fails && group.checks[index].is_fault) return true;
    }
    return false;
}

}  // namespace

GroupRole next_role(GroupRole role, GroupSpec const& group, RoleFacts const& facts) {
    GroupDecision const* decided = nullptr;
    if (facts.decision != nullptr && facts.decision->groups.contains(group.name)) decided = &facts.decision->groups.at(group.name);
    if (decided == nullptr && (facts.may_run || role == GroupRole::undecided)) return role;
    NodeIndex const self = facts.report.node;
    bool const owned = decided != nullptr && facts.may_run && decided->wanted_online && decided->owner == self;
    bool const mine = owned && !decided->draining_to;
    // Without a `fail` hook, a fault is not a role of its own. Otherwise no hook would run when a fault stops the group.
    bool const reports_faults =
        std::ranges::any_of(group.hooks, [](HookSpec const& hook) { return hook.runs_on(HookEvent::fail); });
    if (reports_faults && owned && facts.report.failed_groups.contains(group.name)) return GroupRole::fault;
    if (role == GroupRole::active && (mine || still_runs(group, facts))) return role;
    if (mine) return facts.may_start && serves_clients(group, *decided, facts.report) ? GroupRole::active : role;
    if (role == GroupRole::undecided && !facts.may_start) return role;
    if (role == GroupRole::fault && still_runs(group, facts)) return role;
    bool const is_faulty = has_faulty_check(role, group, facts.report) || lacks_precondition(group, facts.report);
    return reports_faults && is_faulty ? GroupRole::fault : GroupRole::standby;
}

}  // namespace clusterd
