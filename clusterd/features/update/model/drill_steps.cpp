// The steps of `clusterctl drill`. A rolling restart uses `move` and `settle` too.
#include "clusterd/core/model/names.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/features/update/model/record.hpp"
#include "clusterd/features/update/model/turn.hpp"
#include "config/client_address.hpp"
#include "config/nfs_server.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::ops {
namespace {

constexpr Duration longest_awaited_grace = std::chrono::minutes(2);

Task probe_task(Turn const& turn, GroupSpec const& group) {
    JobOrder order{.kind = turn.step.kind, .permit_ms = to_ms(turn.view.spec.timing.permit)};
    if (auto const where = client_address(group)) {
        order.address = where->address;
        order.port = where->port;
    }
    return order;
}

Verdict freeze_worker(Turn const& turn, GroupSpec const& group) {
    if (turn.has_asked()) return turn.attempt.result ? turn.outcome() : Wait{};
    if (turn.operation.memo.empty()) {
        turn.operation.memo = "frozen";
        return probe_task(turn, group);
    }
    // The frozen worker was replaced.
    if (turn.view.owner_of(group.name) == turn.step.node) return Next{};
    if (turn.view.group(group.name)->state != GroupState::online || !pair_obstacle(turn.view).empty())
        return turn.wait(fmt::format("group {} is not online", group.name));
    return TaskResult{
        State::timed_out,
        fmt::format("group {} did not move to {}. systemd's watchdog restarted clusterd before the permit expired, "
                    "and clusterd started the group again on this node. A real hang of clusterd ends in the same way. "
                    "To test a takeover with such a long permit, cut the power of this node.",
                    group.name, turn.step.node)};
}

Verdict await_arrival(Turn const& turn, GroupStatus const& group) {
    std::string const owner = turn.view.owner_of(group.name);
    if (group.state == GroupState::online && owner == turn.step.node) return Next{};
    return turn.wait(fmt::format("group {} has not come online on {}: it is {} on {}", group.name, turn.step.node,
                                 spell(group.state), owner.empty() ? "no node" : owner));
}

// The timeline arrives a moment after the move.
Verdict measure_leg(Turn const& turn, GroupSpec const& group) {
    if (!turn.has_asked()) return probe_task(turn, group);
    if (!turn.attempt.result) return turn.outcome();
    Move leg{group.name, turn.view.other_than(turn.step.node), turn.step.node};
    for (Move const& recorded : moves_during(turn.operation, turn.view))
        if (recorded.to == leg.to) leg = recorded;
    if (turn.attempt.result->client_ms >= 0) leg.client_ms = turn.attempt.result->client_ms;
    if (!nfs_server_with_grace(group).empty() && leg.client_ms < 0 && turn.view.owner_of(group.name) == leg.to &&
        turn.view.now.mono - turn.attempt.answered < longest_awaited_grace)
        return Wait{"the NFS server is in its grace period"};
    bool const complete = !leg.failover.empty() && (leg.client_ms >= 0 || !client_address(group));
    if (!complete && turn.view.now.mono - turn.attempt.answered < std::chrono::seconds(5)) return Wait{};
    turn.operation.moves.push_back(std::move(leg));
    return Next{};
}

// A replica that has just been restarted still counts as current until the primary has noticed.
Verdict settle_group(Turn const& turn, GroupSpec const& group) {
    std::string obstacle = pair_obstacle(turn.view);
    if (obstacle.empty()) obstacle = copies_obstacle(turn.view, group.name);
    if (obstacle.empty()) obstacle = turn.unfinished_connections();
    auto const has_own_copy = [](ResourceSpec const& each) { return each.traits.replicated || each.traits.copied; };
    bool const lags = std::ranges::any_of(group.resources, has_own_copy) || group.finish_connections != Duration{0};
    if (!turn.is_calm(obstacle, std::chrono::seconds(lags ? 1 : 0))) return turn.wait(obstacle);
    // No command has checked the result of a hard drill's takeover.
    for (FailoverRecord const& record : turn.view.failovers())
        if (record.outcome == MoveOutcome::failed && may_belong_to(turn.operation, record))
            return TaskResult{State::failed, record.problem};
    return Next{};
}

}  // namespace

Verdict drill_step(Turn const& turn) {
    std::string const& name = turn.operation.group;
    GroupSpec const* const group = find_group(turn.view.spec, name);
    GroupStatus const* const shown = turn.view.group(name);
    if (group == nullptr || shown == nullptr) return TaskResult{State::failed, name + " was removed from the configuration"};
    switch (turn.step.kind) {
        case StepKind::probe:
            return turn.has_asked() ? turn.outcome() : probe_task(turn, *group);
        case StepKind::move:
            if (turn.has_asked()) return turn.outcome();
            if (turn.awaits_replica()) return Wait{};
            return Task(GiveCommands{{turn.command(Verb::move, name, turn.step.node)}});
        case StepKind::freeze:
            return freeze_worker(turn, *group);
        case StepKind::arrive:
            return await_arrival(turn, *shown);
        case StepKind::measure:
            return measure_leg(turn, *group);
        default:
            return settle_group(turn, *group);
    }
}

}  // namespace clusterd::ops
