#include "clusterd/features/update/model/view.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/probation.hpp"
#include "clusterd/core/model/third_vote.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::ops {
namespace {

std::string with_detail(std::string const& clause, std::string const& detail) {
    return detail.empty() ? clause : clause + " (" + detail + ")";
}

bool is_wanted(View const& view, std::string const& group_name, std::string const& resource) {
    GroupStatus const* const group = view.group(group_name);
    if (group == nullptr || !group->wanted_online) return false;
    auto const found = std::ranges::find(group->resources, resource, &ResourceStatus::name);
    return found == group->resources.end() || !found->held_offline;
}

std::string group_obstacle(View const& view, GroupSpec const& spec, GroupStatus const& group) {
    if (group.maintenance_until != 0) return fmt::format("group {} is in maintenance", group.name);
    if (group.draining_to || !group.owner) return fmt::format("group {} is moving", group.name);
    if (!group.wanted_online) return {};
    std::set<std::string_view> elsewhere, checked;
    for (ResourceSpec const& resource : spec.resources) {
        if (!resource.possible[at(*group.owner)]) elsewhere.insert(resource.name);
        if (!resource.health.empty()) checked.insert(resource.name);
    }
    std::string const& owner = view.status.nodes[at(*group.owner)].name;
    for (ResourceStatus const& resource : group.resources) {
        if (resource.held_offline || elsewhere.contains(resource.name)) continue;
        ResourceReport const& report = resource.report;
        if (report.state != ResourceState::online)
            return with_detail(fmt::format("{} is not online on {}", resource.name, owner), report.message);
        if (resource.hold) return fmt::format("{} was stopped with systemctl on {}", resource.name, owner);
        bool const awaits_check = report.health == Health::none && checked.contains(resource.name);
        if (awaits_check || report.health == Health::failed || report.health == Health::unknown)
            return with_detail(fmt::format("{} has not passed its health check on {}", resource.name, owner), report.message);
    }
    return {};
}

std::string vote_obstacle(View const& view) {
    QuorumStatus const& vote = view.status.quorum;
    ThirdVote const kind = third_vote_of(view.spec);
    if (kind == ThirdVote::none) return "the pair has no third vote, so a crash of either node would stop all services";
    if (kind == ThirdVote::gateway && !vote.gateway_responds) return "the gateway, which is the third vote, does not respond";
    bool const unusable = vote.state == QuorumState::failed || vote.state == QuorumState::uninitialised;
    return unusable ? with_detail("the third vote is unusable", vote.message) : "";
}

}  // namespace

GroupStatus const* View::group(std::string const& name) const {
    auto const found = std::ranges::find(status.groups, name, &GroupStatus::name);
    return found == status.groups.end() ? nullptr : &*found;
}

std::string View::owner_of(std::string const& group_name) const {
    GroupStatus const* const found = group(group_name);
    return found != nullptr && found->owner ? status.nodes[at(*found->owner)].name : "";
}

std::optional<Readiness> View::readiness_of(std::string const& name) const {
    return name == self().name ? readiness().own : readiness().peer;
}

bool can_move(GroupSpec const& group) {
    return group.possible[0] && group.possible[1];
}

std::vector<std::string> movable_groups_on(View const& view, std::string const& node) {
    GroupsByName const specs = groups_by_name(view.spec);
    std::vector<std::string> names;
    for (GroupStatus const& group : view.status.groups)
        if (group.owner == find_node(view.spec, node) && can_move(*specs.at(group.name))) names.push_back(group.name);
    return names;
}

std::string pair_obstacle(View const& view) {
    for (NodeStatus const& node : view.status.nodes) {
        if (node.leaving) return node.name + " is being stopped";
        if (node.state != NodeState::up && node.state != NodeState::paused) return node.name + " is not up";
    }
    return view.status.permit == PermitSource::joined ? "" : "the nodes are not joined";
}

std::string copies_obstacle(View const& view, std::string const& group) {
    for (auto const& [name, each] : view.status.replicated) {
        if ((!group.empty() && each.group != group) || !is_wanted(view, each.group, name)) continue;
        for (std::size_t node = 0; node < each.copies.size(); ++node) {
            CopyState const& state = each.copies[node].state;
            bool const follows = state.role == CopyRole::replica && (state.streaming || each.by_agent);
            if (each.copies[node].current && (follows || state.role == CopyRole::primary)) continue;
            return with_detail(fmt::format("the copy of {} on {} is not current", name, view.status.nodes[node].name),
                               state.message);
        }
    }
    for (auto const& [name, old] : view.status.old_copies) {
        GroupSpec const* const mirrored = view.status.replicated.contains(name) ? nullptr : group_of_mark(view.spec, name);
        if (mirrored == nullptr || (!group.empty() && mirrored->name != group)) continue;
        char const* const kind = marked_resource(*mirrored, name)->traits.copied ? "copy of" : "mirror";
        return fmt::format("the {} {} on {} is outdated", kind, name, view.status.nodes[at(old.node)].name);
    }
    return {};
}

std::string services_obstacle(View const& view) {
    GroupsByName const specs = groups_by_name(view.spec);
    for (GroupStatus const& group : view.status.groups)
        if (std::string obstacle = group_obstacle(view, *specs.at(group.name), group); !obstacle.empty()) return obstacle;
    return {};
}

std::string sparing_obstacle(View const& view, std::string const& node) {
    for (std::string const& obstacle : {pair_obstacle(view), vote_obstacle(view)})
        if (!obstacle.empty()) return obstacle;
    if (NodeStatus const& remaining = view.node(view.other_than(node)); remaining.paused) return remaining.name + " is paused";
    if (view.status.confirm_until != 0) return "the configuration waits to be confirmed";
    for (auto const& [name, each] : view.status.replicated)
        if (each.spec.mode == ReplicationMode::strict && is_wanted(view, each.group, name))
            return fmt::format("{} has strict replication, so its commits would block while {} is down", name, node);
    for (auto const& [name, each] : view.status.replicated)
        for (std::size_t index = 0; index < each.copies.size(); ++index)
            if (auto const& known = each.copies[index].state.attributes; known.contains(start_obstacle_key))
                return with_detail(fmt::format("{} could not start again on {}", name, view.status.nodes[index].name),
                                   known.at(start_obstacle_key));
    for (Finding const& warning : view.status.typed_warnings)
        if (warning.cause == Cause::next_start_at_risk) return with_detail("clusterd might not start again", warning.message);
    return services_obstacle(view);
}

bool peer_is_lost(View const& view) {
    return view.status.permit == PermitSource::alone && view.peer().state != NodeState::up &&
           view.peer().state != NodeState::paused;
}

std::string need_for_this_node(View const& view) {
    if (!view.self().paused || view.self().leaving || view.status.permit == PermitSource::none) return {};
    std::string const& peer = view.peer().name;
    if (peer_is_lost(view)) return peer + " was lost";
    if (view.peer().leaving) return peer + " is being stopped";
    for (GroupStatus const& group : view.status.groups) {
        if (!group.wanted_online || group.owner == view.status.self || group.maintenance_until != 0) continue;
        for (ResourceStatus const& resource : group.resources) {
            ResourceReport const& report = resource.report;
            bool const stuck = report.blocked || (report.state == ResourceState::failed && report.retry_wall_ms != 0);
            if (!stuck || resource.held_offline) continue;
            if (Found const spec = find_by_name(view.spec, resource.name);
                can_move(*spec.group) && group_needs(*spec.resource, report))
                return with_detail(fmt::format("{} cannot run on {}", resource.name, peer), report.message);
        }
    }
    return {};
}

}  // namespace clusterd::ops
