#include "clusterd/core/node/stranded_groups.hpp"

#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/probation.hpp"
#include "clusterd/core/placement/failover_policy.hpp"

#include <algorithm>

namespace clusterd {
namespace {

enum class GroupService : std::uint8_t { absent, changing, serving };

bool is_wanted_and_managed(GroupDecision const* decision) {
    return decision && decision->wanted_online && decision->maintenance_until == 0;
}

// `held` are the resources that an operator took offline, and their dependents.
GroupService service_on(NodeView const& node, NodeIndex where, GroupSpec const& group, std::set<std::string> const& held) {
    Report const* const report = node.known_reports()[at(where)];
    // A joined peer has not reported yet. Any other peer has no quorum, and runs nothing.
    if (!report) return node.joined() ? GroupService::changing : GroupService::absent;
    bool all_online = true;
    bool any_possible = false;
    for (ResourceSpec const& resource : group.resources) {
        auto const found = report->resources.find(resource.name);
        if (found == report->resources.end() || !group_needs(resource, found->second) || held.contains(resource.name)) continue;
        ResourceState const state = found->second.state;
        if (state == ResourceState::online_pending || state == ResourceState::offline_pending) return GroupService::changing;
        all_online = all_online && (!resource.possible[at(where)] || state == ResourceState::online);
        any_possible = any_possible || resource.possible[at(where)];
    }
    return all_online && any_possible && !leaves_for_obstacle(*report, group) ? GroupService::serving : GroupService::absent;
}

// The group would stay offline even if decisions could be made.
bool stays_offline_anyway(NodeView const& node, GroupSpec const& group, std::set<std::string> const& held) {
    auto const is_needed = [&](ResourceSpec const& resource) {
        return group_needs(resource, *node.decided(group)) && !held.contains(resource.name);
    };
    if (std::none_of(group.resources.begin(), group.resources.end(), is_needed)) return true;
    Report const* const theirs = node.known_reports()[at(node.peer())];
    if (theirs && theirs->failed_groups.contains(group.name)) return true;
    Report const& own = node.reconciler.report();
    return own.failed_groups.contains(group.name) && !may_fail_over(group, *node.decided(group), own, node.now.wall_ms);
}

// The group may look online, but its writes wait for a decision: the move away from this node, or the mark on this node's copy.
// A brief freeze must not cost a standby the groups that it owns.
bool waits_for_ill_storage(NodeView const& node, GroupSpec const& group) {
    StorageHealth const& storage = node.copies.storage();
    if (node.decided(group)->owner == node.self())
        return storage.is_abandoned(group.name) && node.reconciler.report().failed_groups.contains(group.name);
    bool const may_mark = node.joined() && possible_now(group, *node.replication.acting(), node.peer());
    return may_mark && storage.is_ill(group.name) && (!storage.may_recover(group.name) || node.reconciler.groups_online() == 0);
}

bool any_resource_is(ResourceState state, GroupSpec const& group, Report const& report) {
    return std::any_of(group.resources.begin(), group.resources.end(), [&](ResourceSpec const& resource) {
        auto const found = report.resources.find(resource.name);
        return found != report.resources.end() && found->second.state == state;
    });
}

}  // namespace

std::string unstoppable_resource(NodeView const& node, GroupSpec const& group) {
    StorageHealth const& storage = node.copies.storage();
    if (storage.may_recover(group.name)) return {};
    std::string const resource = node.reconciler.unstoppable(group);
    return resource.empty() ? storage.stuck_resource(group.name) : resource;
}

GroupSpec const* group_blocked_by_unstoppable(NodeView const& node) {
    GroupSpec const* blocked = nullptr;
    for (GroupSpec const& group : node.spec().groups) {
        if (!node.could_move_to_peer(group)) continue;
        GroupDecision const& decision = *node.decided(group);
        if (!decision.wanted_online) continue;
        std::string const resource = unstoppable_resource(node, group);
        bool const in_the_way = !resource.empty() && (decision.draining_to || !decision.held_offline.contains(resource));
        if (in_the_way || node.emergency.leftovers()) blocked = &group;
    }
    return blocked;
}

GroupSpec const* group_kept_offline(NodeView const& node) {
    GroupSpec const* kept = nullptr;
    for (GroupSpec const& group : node.spec().groups) {
        GroupDecision const* const decision = node.decided(group);
        if (!is_wanted_and_managed(decision) || !decision->holds.empty()) continue;
        if (waits_for_ill_storage(node, group)) {
            kept = &group;
            continue;
        }
        std::set<std::string> const held = with_dependents(group, decision->held_offline);
        GroupService const here = service_on(node, node.self(), group, held);
        GroupService const there = service_on(node, node.peer(), group, held);
        if (here == GroupService::changing || there == GroupService::changing) return nullptr;
        bool const possible_there = possible_now(group, *node.replication.acting(), node.peer());
        if (here == GroupService::serving && !possible_there) return nullptr;
        if (decision->owner == node.self() && node.copies.storage().may_recover(group.name)) continue;
        bool const offline = here == GroupService::absent && there == GroupService::absent;
        if (!kept && possible_there && offline && !stays_offline_anyway(node, group, held)) kept = &group;
    }
    return kept;
}

GroupSpec const* group_unable_to_move(NodeView const& node) {
    Report const& own = node.reconciler.report();
    GroupSpec const* stuck = nullptr;
    for (GroupSpec const& group : node.spec().groups) {
        GroupDecision const* const decision = node.decided(group);
        if (!is_wanted_and_managed(decision) || decision->owner != node.self()) continue;
        bool const possible_there = possible_now(group, *node.replication.acting(), node.peer());
        bool const runs = any_resource_is(ResourceState::online, group, own);
        if (runs && !possible_there) return nullptr;
        bool const would_fail_over = possible_there && may_fail_over(group, *decision, own, node.now.wall_ms);
        // The group has stopped here, but the report that says so cannot reach the peer.
        bool const stopped_for_move =
            decision->draining_to && !runs && !any_resource_is(ResourceState::offline_pending, group, own);
        if (stopped_for_move || would_fail_over) stuck = &group;
    }
    return stuck;
}

}  // namespace clusterd
