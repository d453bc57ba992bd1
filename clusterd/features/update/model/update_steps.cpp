// The steps of `clusterctl update`. The node that is being updated performs them.
#include "clusterd/core/model/cause.hpp"
#include "clusterd/features/update/model/evidence.hpp"
#include "clusterd/features/update/model/migration.hpp"
#include "clusterd/features/update/model/record.hpp"
#include "clusterd/features/update/model/turn.hpp"
#include "clusterd/features/update/model/update_result.hpp"
#include "clusterd/wire/trial.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::ops {
namespace {

// For what will hardly pass by waiting longer.
constexpr Duration short_patience = std::chrono::minutes(2);
// The groups must stay healthy for so long after a move, before the node that they came from is changed.
constexpr Duration proving_time = std::chrono::seconds(5);

Task package_task(Turn const& turn) {
    JobOrder order = turn.package_order();
    if (turn.step.node != first_node_of(turn.operation)) order.tried_versions = turn.operation.tried_versions;
    return order;
}

bool was_changed(Turn const& turn) {
    return std::ranges::count(turn.operation.updated, turn.step.node) > 0;
}

std::string finishing_obstacle(View const& view) {
    for (GroupStatus const& group : view.status.groups)
        if (group.finishing && group.finishing->node == view.status.self)
            return fmt::format("connections to {} are still finishing on {}", group.name, view.self().name);
    return {};
}

// This holds at the moment of each installation and each reboot.
std::string takedown_obstacle(Turn const& turn) {
    std::string const& node = turn.step.node;
    if (std::string obstacle = sparing_obstacle(turn.view, node); !obstacle.empty()) return obstacle;
    if (!turn.view.self().paused) return node + " is not paused";
    auto const groups = movable_groups_on(turn.view, node);
    return groups.empty() ? finishing_obstacle(turn.view) : fmt::format("group {} is still on {}", groups.front(), node);
}

Verdict fetch_packages(Turn const& turn) {
    if (!turn.has_asked()) return package_task(turn);
    Operation& update = turn.operation;
    if (auto const pending = turn.package_outcome("download")) return *pending;
    NodeCheck const check = turn.attempt.result->check.value_or(NodeCheck{});
    if (!check.replaced.empty())
        add_progress(update, turn.view.now, turn.step.node + ": a restart is due for " + first_items(check.replaced));
    if (turn.attempt.result->message != "nothing" || was_changed(turn) || !update.paused.empty()) return Next{};
    keep_node_check(update, turn.step.node, *turn.attempt.result);
    add_progress(update, turn.view.now,
                 turn.step.node + (is_up_to_date(check) ? " is up to date" : " has nothing that it can install"));
    auto const here = update.steps.begin() + update.step;
    return Next{static_cast<std::uint32_t>(std::ranges::find(here, update.steps.end(), StepKind::resume, &Step::kind) - here + 1)};
}

Verdict inspect_node(Turn const& turn, std::string const& node, std::string const& obstacle) {
    if (!obstacle.empty()) return turn.wait(obstacle, short_patience);
    auto const readiness = turn.view.readiness_of(node);
    if (!turn.has_asked()) {
        if (readiness) turn.attempt.round = readiness->round;
        return Task(Inspect{});
    }
    bool const is_fresh = readiness && readiness->round != 0 && readiness->round != turn.attempt.round;
    if (!is_fresh) return turn.wait(node + " has not checked whether it could take over", short_patience);
    auto const failures = weigh_evidence(turn.view, {{.node = node, .alone = true}}).failures;
    return failures.empty() || turn.is_forced() ? Next{} : turn.wait(failures.front().message, short_patience);
}

Verdict drain_node(Turn const& turn) {
    if (turn.has_asked()) return turn.outcome();
    std::string obstacle = sparing_obstacle(turn.view, turn.step.node);
    if (obstacle.empty() && !movable_groups_on(turn.view, turn.step.node).empty()) obstacle = copies_obstacle(turn.view);
    if (!obstacle.empty() || turn.awaits_replica()) return turn.wait(obstacle);
    Command pause = turn.command(Verb::pause, turn.step.node);
    pause.drain = true;
    turn.operation.paused = turn.step.node;
    return Task(GiveCommands{{pause}});
}

// A service that keeps crashing looks healthy between its restarts.
std::string failure_during_step(Turn const& turn) {
    return failure_since(turn.view, turn.view.now.wall_ms - to_ms(turn.elapsed()));
}

Verdict prove_drain(Turn const& turn) {
    if (std::string const failure = failure_during_step(turn); !failure.empty()) return TaskResult{State::failed, failure};
    std::string obstacle = takedown_obstacle(turn);
    // finish-connections has its own limit.
    if (!finishing_obstacle(turn.view).empty())
        turn.attempt.began = std::max(turn.attempt.began, turn.view.now.mono - proving_time);
    // A failed installation may have left the replica broken until it is repeated.
    if (obstacle.empty() && !was_changed(turn)) obstacle = copies_obstacle(turn.view);
    return turn.is_calm(obstacle, proving_time) ? Next{} : turn.wait(obstacle);
}

Verdict install_packages(Turn const& turn) {
    Operation& update = turn.operation;
    if (update.memo.empty()) {
        if (std::string const obstacle = takedown_obstacle(turn); !obstacle.empty()) return turn.wait(obstacle, short_patience);
        update.memo = turn.view.boot;
        if (!was_changed(turn)) update.updated.push_back(turn.step.node);
    }
    if (update.memo != turn.view.boot) return TaskResult{State::failed, turn.step.node + " went down during the installation"};
    if (!turn.has_asked()) return package_task(turn);
    if (auto const pending = turn.package_outcome("installation")) return *pending;
    bool const wanted = turn.attempt.result->message == "reboot";
    update.needs_reboot = update.order.reboot == "always" || (wanted && update.order.reboot != "never");
    if (wanted && !update.needs_reboot) add_progress(update, turn.view.now, turn.step.node + " still needs a reboot");
    return Next{};
}

Verdict reboot_node(Turn const& turn) {
    Operation& update = turn.operation;
    std::string const& life = update.needs_reboot ? turn.view.boot : turn.view.run;
    if (!update.memo.empty() && update.memo != life) return Next{};
    if (turn.view.self().leaving) return Wait{};
    if (turn.attempt.result && turn.attempt.result->state != State::done) return turn.retry(short_patience);
    if (turn.has_asked()) return turn.wait(turn.step.node + " has not gone down");
    if (std::string const obstacle = takedown_obstacle(turn); !obstacle.empty()) return turn.wait(obstacle, short_patience);
    if (update.memo.empty())
        add_progress(update, turn.view.now, turn.step.node + (update.needs_reboot ? ": reboot" : ": restart clusterd"));
    update.memo = life;
    return package_task(turn);
}

Verdict await_whole_pair(Turn const& turn, Duration calm = std::chrono::seconds(1)) {
    std::string obstacle = pair_obstacle(turn.view);
    if (obstacle.empty()) obstacle = services_obstacle(turn.view);
    if (obstacle.empty()) obstacle = turn.unfinished_connections();
    if (obstacle.empty()) obstacle = copies_obstacle(turn.view);
    return turn.is_calm(obstacle, calm) ? Next{} : turn.wait(obstacle);
}

// The check is no step of its own, because a peer of 0.7.0 cannot read a record with an unknown step.
Verdict rejoin_and_check(Turn const& turn) {
    // An offline group's mirror is not marked as outdated, so only this shows that the new kernel cannot run it.
    for (Finding const& warning : turn.view.status.typed_warnings)
        if (warning.cause == Cause::mirror_not_started) return turn.wait(warning.message, short_patience);
    if (!turn.has_asked()) {
        Verdict const whole = await_whole_pair(turn);
        return std::holds_alternative<Next>(whole) ? package_task(turn) : whole;
    }
    if (auto const pending = turn.package_outcome("check of the packages")) return *pending;
    keep_node_check(turn.operation, turn.step.node, *turn.attempt.result);
    return Next{};
}

Verdict prove_update(Turn const& turn) {
    if (turn.operation.updated.empty() && !turn.operation.migrated) return await_whole_pair(turn);
    if (std::string const failure = failure_during_step(turn); !failure.empty()) return TaskResult{State::failed, failure};
    return await_whole_pair(turn, proving_time);
}

Verdict try_services(Turn const& turn) {
    if (!turn.operation.order.trial) return Next{};
    if (!turn.has_asked()) return Task(AskDuty{turn.step.node, "trials", "run"});
    if (!turn.attempt.result) return turn.outcome();
    if (turn.attempt.result->state != State::done) return turn.retry(short_patience);
    auto const report = read_trial_report(turn.attempt.result->message);
    if (!report) return TaskResult{State::failed, report.error()};
    for (GroupTrial const& group : report->groups)
        for (TrialStatus const& trial : group.trials) {
            std::string const text = fmt::format("the trial start of {} on {}", trial.resource, turn.step.node);
            if (trial.outcome == trial_outcome::failed && !turn.is_forced())
                return TaskResult{State::failed, text + " failed: " + trial.message};
            if (trial.outcome == trial_outcome::failed)
                add_progress(turn.operation, turn.view.now, text + " failed: " + trial.message);
            if (trial.outcome == trial_outcome::inconclusive || trial.outcome == trial_outcome::not_run)
                add_progress(turn.operation, turn.view.now, text + " proved nothing: " + trial.message);
        }
    return Next{};
}

Verdict resume_node(Turn const& turn) {
    if (std::string const obstacle = pair_obstacle(turn.view); !obstacle.empty()) return turn.wait(obstacle);
    if (!turn.has_asked()) return Task(GiveCommands{{turn.command(Verb::resume, turn.step.node)}});
    if (turn.attempt.result && turn.attempt.result->state == State::done) turn.operation.paused.clear();
    return turn.outcome();
}

Verdict bring_groups_home(Turn const& turn) {
    if (turn.has_asked()) return turn.outcome();
    GiveCommands moves;
    for (std::string const& group : turn.step.names)
        if (turn.view.owner_of(group) == turn.view.peer().name)
            moves.commands.push_back(turn.command(Verb::move, group, turn.step.node));
    if (moves.commands.empty()) return Next{};
    if (turn.awaits_replica()) return Wait{};
    if (Verdict whole = await_whole_pair(turn); !std::holds_alternative<Next>(whole)) return whole;
    add_progress(turn.operation, turn.view.now,
                 turn.step.text.empty() ? turn.step.node + ": take back its groups" : turn.step.text);
    return Task(std::move(moves));
}

}  // namespace

Verdict update_step(Turn const& turn) {
    if (is_migration_step(turn.step.kind)) return migration_step(turn);
    switch (turn.step.kind) {
        case StepKind::fetch:
            return fetch_packages(turn);
        case StepKind::spare:
            return inspect_node(turn, turn.view.peer().name, sparing_obstacle(turn.view, turn.step.node));
        case StepKind::drain:
            return drain_node(turn);
        case StepKind::finish:
            return prove_drain(turn);
        case StepKind::install:
            return install_packages(turn);
        case StepKind::reboot:
            return reboot_node(turn);
        case StepKind::rejoin:
            return rejoin_and_check(turn);
        case StepKind::trial:
            return try_services(turn);
        case StepKind::ready:
            return inspect_node(turn, turn.step.node, pair_obstacle(turn.view));
        case StepKind::resume:
            return resume_node(turn);
        case StepKind::home:
            return bring_groups_home(turn);
        default:
            return prove_update(turn);
    }
}

}  // namespace clusterd::ops
