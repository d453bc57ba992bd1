#include "clusterd/programs/clusterctl/commands/survivor_plan.hpp"

#include "clusterd/core/model/copy_work.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/diagnosis/replication_status.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

GroupSpec const* group_for_survivor(Status const& status, Spec const& spec, GroupStatus const& group) {
    GroupSpec const* const configured = find_group(spec, group.name);
    return group.wanted_online && configured != nullptr && configured->possible[at(status.self)] ? configured : nullptr;
}

std::string storage_title(ResourceSpec const& resource) {
    return resource.traits.copied ? "the copy of " + resource.attributes.at("path") : "the mirror " + *mark_name(resource);
}

// Without quorum, this node may have missed the decision that marked its data as outdated.
std::string loss_of_storage(Status const& status, ResourceSpec const& resource, SurvivorPlan& plan, TimeText const& time_text) {
    std::string const& peer = status.nodes[at(other(status.self))].name;
    std::string const lag = resource.traits.copied ? fmt::format(" Up to {:g} s of earlier writes may be lost too.",
                                                                 static_cast<double>(to_ms(resource.replication.max_loss)) / 1000)
                                                   : "";
    auto const mark = status.old_copies.find(*mark_name(resource));
    if (mark != status.old_copies.end() && mark->second.node == status.self) {
        plan.marks.insert(mark->first);
        return fmt::format("{} lacks all that {} has written since {}.{}", storage_title(resource), peer,
                           time_text(mark->second.since_wall_ms), lag);
    }
    if (!plan.forces_quorum) return {};
    return fmt::format("{} lacks anything that {} has written without this node.{}", storage_title(resource), peer, lag);
}

std::string loss_of_database(Status const& status, std::string const& name, SurvivorPlan& plan, TimeText const& time_text) {
    ReplicationStatus const& replication = status.replicated.at(name);
    CopyStatus const& own = replication.copies[at(status.self)];
    if (replication.by_agent || own.undecided || own.chosen || (own.current && !plan.forces_quorum)) return {};
    plan.databases.insert(name);
    if (own.current)
        return fmt::format("the database {} lacks any commit that {} has made without this node.", name,
                           status.nodes[at(other(status.self))].name);
    return fmt::format("the database {} is not current. {}", name, ReplicationText(status, name, time_text).loss_on(status.self));
}

}  // namespace

std::string peers_sign_of_life(Status const& status) {
    NodeStatus const& peer = status.nodes[at(other(status.self))];
    if ((peer.state != NodeState::down && peer.state != NodeState::unknown) || std::ranges::any_of(peer.links, &LinkStatus::up))
        return "its heartbeats arrive";
    if (status.facts.peer_writes_slot) return "it writes to the " + disk_or_witness(status.quorum.disk);
    return status.facts.peer_rejected ? "packets arrive from its address" : "";
}

std::string power_off_warning(Status const& status) {
    return fmt::format(
        "First power {0} off, and keep it off. clusterd cannot check that. If {0} runs, or starts without a working link to "
        "{1}, the groups run on both nodes, which can destroy their data.",
        status.nodes[at(other(status.self))].name, status.nodes[at(status.self)].name);
}

SurvivorPlan plan_for_survivor(Status const& status, Spec const& spec, TimeText const& time_text) {
    SurvivorPlan plan{.forces_quorum = !holds_permit(status) || status.quorum.peer_may_run,
                      .confirms_fencing = std::ranges::count(status.typed_warnings, Cause::fencing, &Finding::cause) > 0,
                      .peer_outlived_links = status.facts.peer_outlived_links};
    for (GroupStatus const& group : status.groups) {
        GroupSpec const* const configured = group_for_survivor(status, spec, group);
        if (configured == nullptr || (group.state == GroupState::online && group.owner == status.self)) continue;
        for (ResourceSpec const& resource : configured->resources) {
            std::string loss;
            if (mark_name(resource) != nullptr) loss = loss_of_storage(status, resource, plan, time_text);
            if (status.replicated.contains(resource.name)) loss = loss_of_database(status, resource.name, plan, time_text);
            if (!loss.empty()) plan.losses.push_back(group.name + ": " + loss);
        }
    }
    return plan;
}

std::set<std::string> groups_still_to_start(Status const& status, Spec const& spec) {
    auto const is_as_ordered = [](ResourceStatus const& each) {
        return each.hold || each.held_offline || each.report.state == ResourceState::online;
    };
    std::set<std::string> names;
    for (GroupStatus const& group : status.groups) {
        bool const runs = group.owner == status.self &&
                          (group.state == GroupState::online || std::ranges::all_of(group.resources, is_as_ordered));
        if (!runs && group_for_survivor(status, spec, group) != nullptr) names.insert(group.name);
    }
    return names;
}

std::set<std::string> databases_that_end_the_start(Status const& status, Spec const& spec) {
    auto const is_half_rebuilt = [&status](ResourceSpec const& each) {
        auto const found = status.replicated.find(each.name);
        return found != status.replicated.end() && is_incomplete(found->second.copies[at(status.self)].state);
    };
    std::set<std::string> names;
    for (std::string const& group : groups_still_to_start(status, spec)) {
        auto const& resources = find_group(spec, group)->resources;
        auto const database = std::ranges::find_if(resources, is_half_rebuilt);
        if (database == resources.end()) return {};
        names.insert(database->name);
    }
    return names;
}

}  // namespace clusterd::tool
