#include "clusterd/features/update/model/plans.hpp"

#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/features/update/model/migration.hpp"
#include "clusterd/features/update/model/record.hpp"
#include "clusterd/features/update/model/restart_plan.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::ops {
namespace {

std::string few_names(std::vector<std::string> const& names) {
    return names.size() <= 5 ? listed(names) : fmt::format("{} groups", names.size());
}

void add_node_update(Operation& update, std::string const& node, std::string const& peer, std::vector<std::string> const& groups) {
    auto const add = [&](StepKind kind, std::string const& text) {
        update.steps.push_back({kind, node, text.empty() ? "" : node + ": " + text});
    };
    Order const& order = update.order;
    add(StepKind::fetch, order.command.empty() ? "download the updates" : "");
    add(StepKind::spare, "");
    add(StepKind::drain, groups.empty() ? "pause" : fmt::format("pause, and move {} to {}", few_names(groups), peer));
    add(StepKind::finish, "");
    add(StepKind::install, order.command.empty() ? "install the updates" : "run the update command");
    add(StepKind::spare, "");
    add(StepKind::reboot, order.reboot == "auto"     ? "reboot if needed, or else restart clusterd"
                          : order.reboot == "always" ? "reboot"
                                                     : "restart clusterd");
    add(StepKind::rejoin, "rejoin, and catch up");
    if (order.trial) add(StepKind::trial, "try the services in a sandbox");
    add(StepKind::ready, "");
    add(StepKind::resume, "resume");
}

std::string update_obstacle(View const& view, std::string const& first) {
    for (std::string const& obstacle : {sparing_obstacle(view, first), copies_obstacle(view)})
        if (!obstacle.empty()) return obstacle;
    if (view.node(first).paused) return first + " is paused";
    if (!view.synced) return view.peer().name + " has not reported its operations yet. Try again in a moment";
    return {};
}

Result<Operation> plan_update(Order const& order, View const& view) {
    auto const load = [&](NodeIndex node) {
        return std::ranges::count_if(view.status.groups,
                                     [node](auto const& group) { return group.wanted_online && group.owner == node; });
    };
    std::string const first = name_of(view.spec, load(NodeIndex::a) < load(NodeIndex::b) ? NodeIndex::a : NodeIndex::b);
    std::string const second = view.other_than(first);
    if (std::string const obstacle = update_obstacle(view, first); !obstacle.empty())
        return Error{"the update is refused, because " + as_sentence(obstacle) + " See 'clusterctl status'."};
    Operation update{.kind = Kind::update, .order = order};
    std::vector<std::string> movable;
    for (GroupSpec const& group : view.spec.groups) {
        if (can_move(group))
            movable.push_back(group.name);
        else if (view.group(group.name)->wanted_online)
            update.notes.push_back(
                fmt::format("{} can run only on {}, and is down while that node restarts.", group.name, view.owner_of(group.name)));
    }
    plan_migrations(update, view);
    add_node_update(update, first, second, movable_groups_on(view, first));
    add_node_update(update, second, first, movable);
    // The first node's groups are away only if the second node turns out to be up to date.
    for (std::string const& node : {first, second}) {
        std::vector<std::string> groups = movable_groups_on(view, node);
        std::erase_if(groups, [&](std::string const& name) { return !find_group(view.spec, name)->follows_replica.empty(); });
        if (!order.failback || groups.empty()) continue;
        update.steps.push_back({StepKind::home, node, node == first ? "" : node + ": take back " + few_names(groups), groups});
    }
    update.steps.push_back({StepKind::settle, second});
    return update;
}

Result<Operation> plan_rolling_restart(Order const& order, View const& view, Found const& found) {
    ResourceSpec const* const resource = found.resource != nullptr ? found.resource : replicated_resource(*found.group);
    if (resource == nullptr || !view.status.replicated.contains(resource->name))
        return Error{
            fmt::format("refused: --rolling is for a replicated database, which {} is not. Leave the option out", order.target)};
    GroupStatus const& group = *view.group(found.group->name);
    std::string const owner = view.owner_of(group.name), standby = view.other_than(owner);
    std::string obstacle = pair_obstacle(view);
    if (obstacle.empty() && !view.synced) obstacle = view.peer().name + " has not reported its operations yet";
    if (obstacle.empty() && group.state != GroupState::online) obstacle = "group " + group.name + " is not online";
    if (group.maintenance_until != 0) obstacle = "group " + group.name + " is in maintenance";
    if (view.node(standby).paused) obstacle = standby + " is paused";
    if (!obstacle.empty()) return Error{"refused: " + obstacle + ". See 'clusterctl status'"};
    Operation restart{.kind = Kind::rolling_restart, .order = order, .group = group.name};
    restart.order.target = resource->name;
    if (!resource->traits.agent_replicates) restart.steps = {{StepKind::reload, owner}, {StepKind::reload, standby}};
    restart.steps.push_back({StepKind::choose_order, owner});
    return restart;
}

Result<Operation> plan_any_restart(Order const& order, View const& view) {
    std::string const& name = order.target;
    Found const found = find_by_name(view.spec, name);
    GroupStatus const* const group = found.group != nullptr ? view.group(found.group->name) : nullptr;
    if (group == nullptr)
        return Error{
            fmt::format("refused: there is no group or resource '{}'; 'clusterctl status' lists all groups and resources", name)};
    if (group->draining_to)
        return Error{fmt::format("refused: group {} is moving to the other node; wait until the move has finished", group->name)};
    if (order.rolling) return plan_rolling_restart(order, view, found);
    RestartPlan const plan = plan_restart(*found.group, *group, name);
    Operation restart{.kind = Kind::restart, .order = order, .group = group->name};
    std::string text = "Restarting " + name;
    if (!plan.dependents.empty()) text += " and its dependents: " + listed(plan.dependents);
    if (!plan.left_offline.empty()) text += ". Already offline and not started: " + listed(plan.left_offline);
    if (plan.whole_group && !plan.left_offline.empty()) restart.notes.push_back("except for " + listed(plan.left_offline));
    if (plan.stop_first) restart.steps.push_back({StepKind::stop, view.owner_of(group->name), text + ".", {name}});
    restart.steps.push_back({StepKind::start, view.owner_of(group->name), "", plan.start});
    return restart;
}

std::string hard_drill_refusal(View const& view, std::string const& from, std::string const& to) {
    QuorumStatus const& vote = view.status.quorum;
    if (from != view.self().name) return "--hard freezes clusterd on the node that owns the group, so run this command on " + from;
    if (vote.tiebreaker.kind == TiebreakerSpec::Kind::fence)
        return fmt::format(
            "--hard is refused, because the fence devices are the third vote: {} would cut the power of {}. "
            "Run the drill without --hard.",
            to, from);
    if (!vote.gateway_responds && vote.state != QuorumState::ok && vote.state != QuorumState::slow)
        return fmt::format(
            "--hard needs a working quorum disk, witness or gateway. Without this third vote, {} cannot take over, "
            "and both nodes stop all their groups. See 'clusterctl status'.",
            to);
    std::string const obstacle = copies_obstacle(view);
    return obstacle.empty() ? "" : "--hard is refused, because " + obstacle;
}

Result<Operation> plan_drill(Order const& order, View const& view, bool hard) {
    std::string const& name = order.target;
    GroupStatus const* const group = view.group(name);
    if (group == nullptr) return Error{fmt::format("there is no group '{}'; see clusterctl status", name)};
    if (group->state != GroupState::online || !group->owner)
        return Error{fmt::format("group {} is {}, but the group must be online for a drill", name, spell(group->state))};
    if (group->maintenance_until != 0)
        return Error{fmt::format("group {0} is in maintenance. End the maintenance first: clusterctl maintenance off {0}", name)};
    std::string const from = view.owner_of(name), to = view.other_than(from);
    if (view.node(to).state != NodeState::up)
        return Error{fmt::format("{} is {}, so that node cannot take over the group", to, spell(view.node(to).state))};
    if (view.node(from).paused)
        return Error{
            fmt::format("{0} is paused, so the group could not return after the drill. Run 'clusterctl resume {0}' first", from)};
    if (std::string refusal = hard ? hard_drill_refusal(view, from, to) : ""; !refusal.empty()) return Error{std::move(refusal)};
    Operation drill{.kind = Kind::drill, .order = order, .group = name};
    for (std::string const& node : {to, from})
        for (StepKind const kind : {StepKind::probe, hard && node == to ? StepKind::freeze : StepKind::move, StepKind::arrive,
                                    StepKind::measure, StepKind::settle})
            drill.steps.push_back({kind, node});
    return drill;
}

}  // namespace

Result<Operation> plan_operation(std::string_view verb, Order const& order, View const& view) {
    auto planned = verb == "update"    ? plan_update(order, view)
                   : verb == "restart" ? plan_any_restart(order, view)
                                       : plan_drill(order, view, verb == "hard-drill");
    if (!planned) return planned;
    planned->started_ms = view.now.wall_ms;
    planned->boot = view.boot;
    planned->holder = view.self().name;
    for (FailoverRecord const& record : view.failovers())
        if (may_belong_to(*planned, record)) planned->earlier_failovers.push_back(record.id);
    enter_step(*planned, 0, view.now);
    return planned;
}

std::vector<Step> rolling_steps(View const& view, std::string const& resource) {
    ReplicationStatus const& copies = view.status.replicated.at(resource);
    std::string const owner = view.owner_of(copies.group), standby = view.other_than(owner);
    auto const replica_on = [](std::string const& node) {
        return Step{StepKind::restart_replica, node, "Restarting the replica on " + node + "."};
    };
    bool const primary_first = std::ranges::any_of(copies.copies, [](CopyStatus const& copy) {
        return copy.state.role == CopyRole::primary && copy.state.attributes.contains(restart_first_key);
    });
    Step const settle{StepKind::settle}, restarted{StepKind::restarted};
    if (!primary_first)
        return {replica_on(standby),
                settle,
                {StepKind::move, standby, "Switching over to " + standby + "."},
                settle,
                replica_on(owner),
                settle,
                restarted};
    RestartPlan const plan = plan_restart(*find_group(view.spec, copies.group), *view.group(copies.group), resource);
    return {{StepKind::stop, owner, "Restarting the primary on " + owner + " first, because a limit is lowered.", {resource}},
            {StepKind::start, owner, "", plan.start},
            settle,
            replica_on(standby),
            settle,
            restarted};
}

// A plain restart is always allowed, because it may be the remedy for what another operation waits for.
bool conflict(Operation const& one, Operation const& another) {
    if (one.is_over() || another.is_over() || one.kind == Kind::restart || another.kind == Kind::restart) return false;
    return one.kind == Kind::update || another.kind == Kind::update || one.group == another.group;
}

}  // namespace clusterd::ops
