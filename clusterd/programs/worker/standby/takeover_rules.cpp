#include "clusterd/programs/worker/standby/takeover_rules.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/copy_orders.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/core/placement/planner.hpp"
#include "config/resource_types/data.hpp"
#include "config/types.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <tuple>

namespace clusterd {
namespace {

bool is_account_setting(Setting const& setting) {
    return setting.kind == Setting::user || setting.kind == Setting::group;
}

Finding describe_account_difference(SettingDifference const& each) {
    Setting const& here = each.here;
    bool const is_user = here.kind == Setting::user;
    std::string const option = fmt::format("-{} {} {}", is_user ? 'u' : 'g', each.there, here.name);
    if (here.value.empty())
        return {.message = fmt::format("{} {} owns files of the resource group on {}, but does not exist on {}", here.kind,
                                       here.name, each.owner, each.standby),
                .next = fmt::format("create the account with the same ID: {}add {}", here.kind, option)};
    std::string const ids = fmt::format("{} {} has {} {} on {}, but {} on {}", here.kind, here.name, is_user ? "uid" : "gid",
                                        here.value, each.standby, each.there, each.owner);
    if (!each.breaks_takeover) return {.message = ids + ", which matters only if the nodes share its files, as on NFS"};
    return {.message = fmt::format("{}, so files that move with the group would change their {}", ids, is_user ? "owner" : "group"),
            .next = fmt::format("on {}, run '{}mod {}', and correct the ownership of the account's local files", each.standby,
                                here.kind, option)};
}

// The texts name both nodes, because their reader may be on either.
Finding describe_difference(SettingDifference const& each) {
    Setting const& here = each.here;
    if (is_account_setting(here)) return describe_account_difference(each);
    if (here.kind == Setting::container)
        return {.message = fmt::format("the container {} has been created again on one node, so it may differ from that on {}",
                                       here.name, each.owner),
                .next = fmt::format("run 'clusterctl protect {}' on {}, which copies the container and its image", here.name,
                                    each.owner)};
    if (here.kind == Setting::filesystem)
        return {.message = fmt::format("{} is a different disk on each node: the UUID is {} on {}, but {} on {}", here.name,
                                       here.value, each.standby, each.there, each.owner),
                .next = "use a name that means the same disk on both nodes, such as a name in /dev/disk/by-id"};
    return {.message = fmt::format("the nodes differ in {}: \"{}\" on {}, \"{}\" on {}", here.name, here.value, each.standby,
                                   each.there, each.owner),
            .next = "use the same value on both nodes"};
}

// A <data> maps the IDs, so it needs only the account. Its filesystem reports the owners of any other files itself.
bool needs_same_account(GroupSpec const& group, std::string const& reporter, Setting const& here) {
    std::set<std::string> mapped;
    for (ResourceSpec const& r : group.resources)
        if (is_data(r) && !here.value.empty()) mapped.merge(with_dependencies(group, r.name));
    // The clients of NFS see the IDs, and those of Samba do not.
    for (ResourceSpec const& r : group.resources)
        if (r.type == "file-share" && !mapped.empty() && r.attributes.at("protocol") == "smb") mapped.insert(r.name);
    if (std::ranges::any_of(group.resources,
                            [&](ResourceSpec const& r) { return r.name == reporter && r.traits.uses_block_device(); }))
        mapped.clear();
    return std::ranges::any_of(group.resources,
                               [&](ResourceSpec const& r) { return r.traits.holds_shared_data() && !mapped.contains(r.name); });
}

void find_differences_of(std::vector<SettingDifference>& found, Readiness const& standby, Readiness const& owner, Spec const& spec,
                         Decision const& decision) {
    std::set<std::tuple<std::string, std::string, std::string, bool>> reported;
    for (auto const& entry : standby.settings) {
        Setting const& here = entry.setting;
        auto const there = std::find_if(owner.settings.begin(), owner.settings.end(), [&](auto const& other) {
            return other.resource == entry.resource && other.setting.kind == here.kind && other.setting.name == here.name;
        });
        if (there == owner.settings.end() || there->setting.value == here.value) continue;
        if (is_account_setting(here) && there->setting.value.empty()) continue;
        GroupSpec const* const group = find_by_name(spec, entry.resource).group;
        auto const state = group != nullptr ? decision.groups.find(group->name) : decision.groups.end();
        if (state == decision.groups.end() || name_of(spec, state->second.owner) != owner.node) continue;
        // Without a disk in the group, the numbers matter only if the files are shared in a way that clusterd does not know.
        bool const breaks = !is_account_setting(here) || needs_same_account(*group, entry.resource, here);
        if (!breaks && std::ranges::any_of(group->resources, is_data)) continue;
        if (!reported.emplace(group->name, here.kind, here.name, breaks).second) continue;
        found.push_back({standby.node, owner.node, group->name, entry.resource, here, there->setting.value, breaks});
    }
}

void add_node_limits(Readiness& standby, NodeIndex node, Spec const& spec, Decision const& decision, std::int64_t wall_ms) {
    auto const lack = [&standby](std::string what, std::string todo) {
        standby.lacks.push_back({.message = std::move(what), .next = std::move(todo)});
    };
    if (third_vote_of(spec) == ThirdVote::none)
        lack(fmt::format("the cluster has no third vote (a quorum disk or a witness), so this node cannot take over if {} loses "
                         "power or hangs",
                         name_of(spec, other(node))),
             "add a quorum disk or a witness: <quorum> in the configuration");
    if (decision.paused[at(node)])
        standby.lacks.push_back(
            {Cause::node_paused, "this node is paused, so no group can move to this node", "clusterctl resume " + standby.node});
    if (flaps(decision, node, wall_ms))
        lack(fmt::format("this node was lost at least {} times within the last hour, so this node may fail again", flaps_at),
             "find the cause with 'clusterctl events'; this problem clears when the node failures are an hour old");
}

Finding describe_old_copy(std::string const& copy, NodeIndex node, std::string const& node_name, GroupSpec const& group,
                          Decision const& decision) {
    ResourceSpec const* const replicated = replicated_resource(group);
    auto const record = decision.copies.find(copy);
    auto const because = [&](char const* state) {
        return fmt::format("the copy of {} on this node is {}, so group {} cannot run on this node", copy, state, group.name);
    };
    if (ResourceSpec const* const storage = marked_resource(group, copy); storage != nullptr && storage->traits.copied)
        return {.message = because("outdated"), .next = "wait until the copy has caught up; see clusterctl status " + copy};
    if (replicated == nullptr || replicated->name != copy || record == decision.copies.end())
        return {.message = because("outdated"), .next = "wait for DRBD to synchronize the copy; see drbdadm status " + copy};
    if (replicated->traits.agent_replicates)
        return {.message = because("not promotable according to its agent"), .next = "read the agent's messages in clusterd's log"};
    if (CopyOrders::read(record->second.properties).undecided[at(node)])
        return {.message = because("changed outside clusterd"), .next = "choose the right copy; see clusterctl status " + copy};
    if (record->second.kept == node)
        return {.message = because("preserved and does not replicate"),
                .next = fmt::format("save what you need from the copy, then run: clusterctl copy discard {} --node {}", copy,
                                    node_name)};
    return {.message = because("not current"),
            .next = "for the replica's progress, or what prevents it, see clusterctl status " + copy};
}

void add_group_limits(Readiness& standby, NodeIndex node, GroupSpec const& group, Decision const& decision) {
    auto const add = [](std::vector<Finding>& list, std::string what, std::string todo) {
        list.push_back({.message = std::move(what), .next = std::move(todo)});
    };
    GroupDecision const& state = decision.groups.at(group.name);
    if (std::string const* const copy = old_copy(group, decision, node))
        standby.lacks.push_back(describe_old_copy(*copy, node, standby.node, group, decision));
    if (state.draining_to)
        add(standby.lacks, fmt::format("group {} is moving, so the group was not checked", group.name),
            "repeat the check after the move");
    if (state.maintenance_until != 0)
        add(standby.remarks,
            fmt::format("group {} is in maintenance, so the group does not fail over when a resource fails", group.name),
            "clusterctl maintenance off " + group.name);
    if (group.failover_limit == 0 || static_cast<int>(state.failovers.size()) < group.failover_limit) return;
    if (group.failover_backoff)
        add(standby.remarks,
            fmt::format("group {} has failed over repeatedly, so the group's next failover may be delayed", group.name),
            "clusterctl reset " + group.name);
    else
        add(standby.lacks,
            fmt::format(
                "group {} has reached its failover-limit of {}, so the group will not fail over to this node when a resource fails",
                group.name, group.failover_limit),
            "once the cause is fixed: clusterctl reset " + group.name);
}

}  // namespace

bool has_settings(ResourceSpec const& resource) {
    return descriptor_of(resource).has_settings || resource.attributes.contains("user");
}

std::vector<SettingDifference> differing_settings(Readinesses const& both, Spec const& spec, Decision const& decision) {
    std::vector<SettingDifference> found;
    if (!both.own || !both.peer) return found;
    find_differences_of(found, *both.own, *both.peer, spec, decision);
    find_differences_of(found, *both.peer, *both.own, spec, decision);
    return found;
}

void add_differences(Readinesses& both, Spec const& spec, Decision const& decision) {
    for (SettingDifference const& each : differing_settings(both, spec, decision)) {
        Readiness& standby = each.standby == both.own->node ? *both.own : *both.peer;
        auto& list = each.breaks_takeover ? standby.lacks : standby.remarks;
        list.emplace_back(describe_difference(each)).resource = each.resource;
        if (each.here.kind == Setting::filesystem) list.back().definite = true;
    }
}

void add_placement_limits(Readinesses& both, Spec const& spec, Decision const& decision, std::int64_t wall_ms) {
    for (std::optional<Readiness>* const report : {&both.own, &both.peer}) {
        if (!report->has_value()) continue;
        Readiness& standby = report->value();
        auto const node = find_node(spec, standby.node);
        if (!node) continue;
        bool stands_by = false;
        for (GroupSpec const& group : spec.groups) {
            auto const state = decision.groups.find(group.name);
            if (state == decision.groups.end() || state->second.owner == *node || !group.possible[at(*node)]) continue;
            stands_by = true;
            add_group_limits(standby, *node, group, decision);
        }
        if (stands_by) add_node_limits(standby, *node, spec, decision, wall_ms);
    }
}

}  // namespace clusterd
