#include "clusterd/features/update/model/runner.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/features/update/model/migration.hpp"
#include "clusterd/features/update/model/record.hpp"
#include "clusterd/features/update/model/update_result.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace clusterd::ops {
namespace {

// A peer that has sent no records by then is down, or has an older version.
constexpr Duration records_awaited = std::chrono::seconds(3);
constexpr Duration passing_trouble = std::chrono::seconds(2);  // A resource may wait for so long during a move.
constexpr Duration notable_wait = std::chrono::seconds(3);
constexpr Duration longest_clean_up = std::chrono::seconds(30);

StepKind current_kind(Operation const& operation) {
    return operation.steps[operation.step].kind;
}

// Between these steps an `offline` is in force that only the operation would take back.
bool holds_offline(Operation const& operation) {
    return current_kind(operation) == StepKind::stop || (current_kind(operation) == StepKind::start && operation.step > 0);
}

std::vector<std::string> names_to_start(Operation const& operation) {
    auto const start = std::ranges::find(operation.steps, StepKind::start, &Step::kind);
    return start == operation.steps.end() ? std::vector<std::string>() : start->names;
}

std::string success_message(Operation const& operation, View const& view) {
    if (operation.kind == Kind::drill) return operation.group + " moved to the other node and back";
    return operation.kind == Kind::update ? update_summary(operation, view) : operation.message;
}

std::string advice_after(Operation const& operation, View const& view) {
    if (operation.state == State::stopped)
        return migration_advice(operation) + (operation.paused.empty() ? "" : operation.paused + " stays paused. ") +
               "Fix the cause, and run 'clusterctl update --resume'. To give up: clusterctl update --abort";
    if (!operation.paused.empty()) return "Run 'clusterctl resume " + operation.paused + "'.";
    if (operation.state == State::done && operation.kind == Kind::update) return update_advice(operation, view);
    if (operation.state == State::done || (operation.state == State::refused && operation.step == 0)) return {};
    if (operation.kind == Kind::update)
        return migration_advice(operation) + "The groups stay where they are. Run 'clusterctl check-standby --trial'.";
    if (operation.kind == Kind::restart || holds_offline(operation)) return operation.next;
    return fmt::format("The {0} was aborted, and {1} is on {2}. See 'clusterctl why {1}'.", word_for(operation.kind),
                       operation.group, view.owner_of(operation.group));
}

Verdict perform_step(Turn const& turn) {
    if (turn.operation.kind == Kind::update) return update_step(turn);
    return turn.operation.kind == Kind::drill ? drill_step(turn) : restart_step(turn);
}

}  // namespace

std::optional<Task> Runner::advance(View const& view) {
    if (operation_.is_over()) return std::nullopt;
    apart_since_ = view.synced ? forever : std::min(apart_since_, view.now.mono);
    watch_holder(view);
    forget_lifted_pause(view);
    for (;;) {
        end_if_interrupted(view);
        if (!may_act(view)) return std::nullopt;
        Turn const current = turn(view);
        Verdict verdict = operation_.ending == State::running ? perform_step(current) : clean_up(current);
        if (auto* const task = std::get_if<Task>(&verdict)) {
            attempt_.asked = view.now.mono;
            ++operation_.revision;
            return std::move(*task);
        }
        if (auto const* const wait = std::get_if<Wait>(&verdict)) {
            bool const notable = view.now.mono - (current.has_asked() ? attempt_.asked : attempt_.began) >= notable_wait;
            if (notable && std::exchange(operation_.waiting, wait->obstacle) != wait->obstacle) ++operation_.revision;
            return std::nullopt;
        }
        if (operation_.ending != State::running)
            end(view, operation_.ending);
        else if (auto const* const next = std::get_if<Next>(&verdict))
            go_on(view, next->steps);
        else
            fail(view, std::get<TaskResult>(verdict));
    }
}

void Runner::task_ended(Instant now, TaskResult result) {
    if (!awaits_task()) return;
    attempt_.answered = now;
    attempt_.result = std::move(result);
}

Turn Runner::turn(View const& view) {
    attempt_.began = std::min(attempt_.began, view.now.mono);
    return {operation_, operation_.steps[operation_.step], attempt_, view};
}

void Runner::watch_holder(View const& view) {
    if (operation_.state != State::running || view.synced) return;
    Duration const apart = view.now.mono - apart_since_;
    bool const is_holder = operation_.holder == view.self().name;
    // A hard drill silences its holder on purpose.
    Duration const patience = std::chrono::milliseconds(operation_.order.wait_ms) +
                              (current_kind(operation_) == StepKind::freeze ? 2 * view.spec.timing.permit : Duration{0});
    if (!is_holder && holds_offline(operation_) && peer_is_lost(view)) {
        take_over(operation_, view);
        begin_ending(State::failed, view.peer().name + " was lost during the restart");
    } else if (apart > std::max(patience, records_awaited) && !holds_offline(operation_) &&
               (!is_holder ||
                (operation_.kind == Kind::update && operation_.ending == State::running && !operation_.abort_wanted))) {
        take_over(operation_, view);
        operation_.message = fmt::format("{} has not come back after {} s", view.peer().name, to_ms(apart) / 1000);
        end(view, operation_.kind == Kind::update ? State::stopped : State::timed_out);
    }
}

// Once an operator has resumed the node, a later pause is not the update's.
void Runner::forget_lifted_pause(View const& view) {
    if (operation_.state != State::stopped || operation_.paused != view.self().name) return;
    if (view.self().paused || !view.synced || view.status.permit == PermitSource::none) return;
    operation_.paused.clear();
    operation_.next = advice_after(operation_, view);
    ++operation_.revision;
}

void Runner::end_if_interrupted(View const& view) {
    if (operation_.is_over() || operation_.ending != State::running) return;
    std::string const& self = view.self().name;
    std::string const need = operation_.paused == self ? need_for_this_node(view) : "";
    needed_since_ = need.empty() ? forever : std::min(needed_since_, view.now.mono);
    if (!need.empty() && (!pair_obstacle(view).empty() || view.now.mono - needed_since_ >= passing_trouble)) {
        std::string const before =
            operation_.state == State::stopped ? as_sentence(operation_.message.substr(0, 1000)) + " Then " : "";
        take_over(operation_, view);
        return begin_ending(State::stopped, fmt::format("{}{}, so {} was resumed", before, need, self));
    }
    if (operation_.state != State::running || operation_.holder != self) return;
    StepKind const kind = current_kind(operation_);
    bool const must_finish = !operation_.memo.empty() && (kind == StepKind::install || kind == StepKind::freeze ||
                                                          kind == StepKind::stage || kind == StepKind::migrate);
    if (operation_.abort_wanted && !must_finish)
        begin_ending(State::aborted, fmt::format("an operator ended the {}", title_of(operation_)));
    else if (operation_.kind != Kind::update && operation_.boot != view.boot && may_act(view))
        begin_ending(State::failed, fmt::format("{} went down during the {}", self, title_of(operation_)));
}

bool Runner::may_act(View const& view) {
    if (operation_.state != State::running || operation_.holder != view.self().name) return false;
    bool const has_permit = view.status.permit != PermitSource::none;
    if (operation_.kind == Kind::update)
        return has_permit && (view.synced || operation_.ending != State::running || operation_.abort_wanted);
    if (is_waking_ && !has_permit) apart_since_ = view.now.mono;
    if (has_permit && (view.synced || view.now.mono - apart_since_ >= records_awaited)) is_waking_ = false;
    return !is_waking_;
}

std::vector<Command> Runner::undoing_commands(Turn const& current) const {
    std::vector<Command> commands = commands_to_leave_migration(current);
    if (holds_offline(operation_))
        for (std::string const& name : names_to_start(operation_)) commands.push_back(current.command(Verb::online, name));
    if (!operation_.paused.empty()) {
        commands.push_back(current.command(Verb::resume, operation_.paused));
        commands.back().failback =
            operation_.ending == State::stopped && std::ranges::count(operation_.updated, operation_.paused) == 0;
        // The failback may be refused, and the node must be resumed all the same.
        if (commands.back().failback) commands.push_back(current.command(Verb::resume, operation_.paused));
    }
    return commands;
}

Verdict Runner::clean_up(Turn const& current) {
    if (!current.has_asked()) {
        std::vector<Command> commands = undoing_commands(current);
        if (commands.empty()) return Next{};
        if (current.view.status.permit != PermitSource::none) return Task(GiveCommands{std::move(commands)});
        attempt_ = {};
    }
    if (!attempt_.result) return Wait{};
    bool const undone = attempt_.result->state == State::done;
    if (operation_.kind == Kind::update) {
        if (!undone && (operation_.migration || current.view.node(operation_.paused).paused))
            return current.retry(longest_clean_up);
        leave_migration(operation_);
        operation_.paused.clear();
    } else if (undone) {
        operation_.next = operation_.order.target + " is online again.";
    } else {
        operation_.next = fmt::format("Run: clusterctl start {}", fmt::join(names_to_start(operation_), "; clusterctl start "));
        if (attempt_.result->state == State::refused || !pair_obstacle(current.view).empty())
            return current.retry(longest_clean_up);
    }
    return Next{};
}

void Runner::go_on(View const& view, std::uint32_t steps) {
    attempt_ = {};
    if (operation_.step + steps < operation_.steps.size()) return enter_step(operation_, operation_.step + steps, view.now);
    operation_.message = success_message(operation_, view);
    end(view, State::done);
}

void Runner::fail(View const& view, TaskResult const& failure) {
    StepKind const kind = current_kind(operation_);
    operation_.message = failure.message;
    operation_.reason_code = failure.code;
    if (operation_.kind == Kind::update) {
        if (operation_.abort_wanted) return begin_ending(State::aborted, failure.message);
        // A node that has not been changed is as good as before, and gets its groups back.
        if (std::ranges::count(operation_.updated, operation_.paused) == 0) return begin_ending(State::stopped, failure.message);
        return end(view, State::stopped);
    }
    // An earlier worker may have given the same order with success.
    if (kind == StepKind::stop && (failure.state != State::refused || inherited_))
        return begin_ending(failure.state, failure.message);
    if (kind == StepKind::start && holds_offline(operation_) && failure.code != reason_name(ReasonCode::service_did_not_stay_up)) {
        // The order to start may have been lost with the leader or with the quorum.
        if (failure.state == State::refused || !pair_obstacle(view).empty()) return begin_ending(failure.state, failure.message);
        operation_.next = fmt::format("{} may now be offline. To start the resource or group, run: clusterctl start {}",
                                      operation_.order.target, fmt::join(names_to_start(operation_), "; clusterctl start "));
    }
    end(view, failure.state);
}

void Runner::begin_ending(State state, std::string message) {
    attempt_ = {};
    operation_.ending = state;
    operation_.message = std::move(message);
    ++operation_.revision;
}

void Runner::end(View const& view, State state) {
    attempt_ = {};
    operation_.state = state;
    operation_.ending = State::running;
    operation_.abort_wanted = false;
    operation_.ended_ms = view.now.wall_ms;
    operation_.waiting.clear();
    if (operation_.is_over()) operation_.tried_versions.reset();
    if (operation_.is_over() && operation_.migration) operation_.migration->versions.clear();
    operation_.next = advice_after(operation_, view);
    if (operation_.kind != Kind::drill) operation_.moves = moves_during(operation_, view);
    count_resets(operation_, view);
    ++operation_.revision;
}

}  // namespace clusterd::ops
