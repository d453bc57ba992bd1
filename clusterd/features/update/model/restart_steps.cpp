// The steps of `clusterctl restart`. A plain restart is `offline` and then `online`, so it is not counted as a failure, and a peer
// of any release understands it.
#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/update/model/plans.hpp"
#include "clusterd/features/update/model/turn.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <fmt/format.h>

namespace clusterd::ops {
namespace {

std::string restart_message(Turn const& turn) {
    Operation const& restart = turn.operation;
    std::string const& name = restart.order.target;
    std::string message = turn.step.names == std::vector{name} ? turn.attempt.result->message : name + " is online";
    if (!restart.notes.empty()) message = name + " is online, " + listed(restart.notes);
    if (std::string const owner = turn.view.owner_of(restart.group);
        owner != turn.step.node && !owner.empty() && !turn.step.node.empty())
        message = fmt::format("{0} is online, but its group has moved from {1} to {2}. See 'clusterctl why {0}'", name,
                              turn.step.node, owner);
    return (restart.step > 0 ? "restarted: " : "started, because it was not running: ") + message;
}

// The resources' own timeouts limit the wait.
Verdict stop_or_start(Turn const& turn, Verb verb) {
    if (!turn.has_asked()) {
        GiveCommands task;
        for (std::string const& name : turn.step.names) task.commands.push_back(turn.command(verb, name));
        return Task(std::move(task));
    }
    if (!turn.attempt.result) return Wait{};
    if (verb == Verb::online && turn.operation.kind == Kind::restart) turn.operation.message = restart_message(turn);
    return turn.outcome();
}

Verdict ask_server(Turn const& turn, char const* verb) {
    if (turn.has_asked()) return turn.outcome();
    return Task(AskDuty{turn.step.node, "servers", verb, JsonObject{{"resource", turn.operation.order.target}}.text()});
}

// The servers' reports follow a moment after the reload.
Verdict choose_restart_order(Turn const& turn) {
    std::string const obstacle = pair_obstacle(turn.view);
    if (!turn.is_calm(obstacle, std::chrono::seconds(1))) return turn.wait(obstacle);
    for (Step& step : rolling_steps(turn.view, turn.operation.order.target)) turn.operation.steps.push_back(std::move(step));
    return Next{};
}

Verdict confirm_restart(Turn const& turn) {
    std::string const& name = turn.operation.order.target;
    auto const& copies = turn.view.status.replicated.at(name).copies;
    for (std::size_t node = 0; node < copies.size(); ++node)
        if (auto const& attributes = copies[node].state.attributes; attributes.contains(restart_pending_key))
            return turn.wait(fmt::format("{} on {} still needs a restart for {}", name, turn.view.status.nodes[node].name,
                                         attributes.at(restart_pending_key)),
                             std::chrono::seconds(30));
    turn.operation.message =
        fmt::format("restarted: {} is online on {}, and its replica is current", name, turn.view.owner_of(turn.operation.group));
    return Next{};
}

}  // namespace

Verdict restart_step(Turn const& turn) {
    std::string const& name = turn.operation.order.target;
    if (turn.operation.kind == Kind::rolling_restart && !turn.view.status.replicated.contains(name))
        return TaskResult{State::failed, name + " was removed from the configuration"};
    switch (turn.step.kind) {
        case StepKind::stop:
            return stop_or_start(turn, Verb::offline);
        case StepKind::start:
            return stop_or_start(turn, Verb::online);
        case StepKind::reload:
            return ask_server(turn, "reload");
        case StepKind::choose_order:
            return choose_restart_order(turn);
        case StepKind::restart_replica:
            return ask_server(turn, "restart");
        case StepKind::restarted:
            return confirm_restart(turn);
        default:
            return drill_step(turn);
    }
}

}  // namespace clusterd::ops
