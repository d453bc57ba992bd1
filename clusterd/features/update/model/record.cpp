#include "clusterd/features/update/model/record.hpp"

#include <algorithm>
#include <tuple>

namespace clusterd::ops {
namespace {

constexpr std::size_t most_progress_lines = 100, longest_progress_line = 1000, most_moves = 100;
constexpr std::int64_t clocks_apart_ms = 5000;

}  // namespace

std::string title_of(Operation const& operation) {
    return std::string(word_for(operation.kind)) + (operation.kind == Kind::update ? "" : " of " + operation.order.target);
}

std::string as_sentence(std::string clause) {
    if (!clause.ends_with('.')) clause.push_back('.');
    return clause;
}

void add_progress(Operation& operation, Now now, std::string const& text) {
    if (text.empty()) return;
    auto& lines = operation.progress;
    lines.push_back({lines.empty() ? 1 : lines.back().n + 1, now.wall_ms, text.substr(0, longest_progress_line)});
    if (lines.size() > most_progress_lines) lines.erase(lines.begin());
    ++operation.revision;
}

void enter_step(Operation& operation, std::uint32_t step, Now now) {
    Step const& entered = operation.steps.at(step);
    operation.step = step;
    operation.memo.clear();
    operation.waiting.clear();
    if (operation.kind == Kind::update) operation.holder = entered.node;
    // These two say what they do once that is known.
    if (entered.kind != StepKind::reboot && entered.kind != StepKind::home) add_progress(operation, now, entered.text);
    ++operation.revision;
}

void take_over(Operation& operation, View const& view) {
    operation.holder = view.self().name;
    operation.state = State::running;
    operation.ended_ms = 0;
    ++operation.epoch;
    ++operation.revision;
}

void resume_update(Operation& update, View const& view) {
    take_over(update, view);
    update.message.clear();
    update.next.clear();
    update.reason_code.clear();
    std::uint32_t step = update.step;
    Step const& stopped_at = update.steps[step];
    bool const paused = view.node(stopped_at.node).paused;
    if (stopped_at.kind == StepKind::reboot && !update.memo.empty() && paused) {
        update.holder = stopped_at.node;
        return;
    }
    if (stopped_at.kind <= StepKind::resume) {
        StepKind const from = stopped_at.kind <= StepKind::reboot ? StepKind::fetch : StepKind::rejoin;
        while (step > 0 && update.steps[step].kind != from) --step;
    }
    if (stopped_at.kind >= StepKind::survey && stopped_at.kind != StepKind::reunite)
        while (step > 0 && update.steps[step].kind != StepKind::survey) --step;
    enter_step(update, step, view.now);
}

void request_abort(Operation& operation, View const& view) {
    if (operation.state == State::stopped || operation.holder != view.self().name) {
        take_over(operation, view);
        operation.memo.clear();
    }
    if (operation.ending != State::running) operation.ending = State::aborted;
    operation.abort_wanted = true;
    ++operation.revision;
}

bool supersedes(Operation const& one, Operation const& another) {
    auto const rank = [](Operation const& each) { return std::tuple(each.is_over(), each.epoch, each.revision, each.holder); };
    return rank(one) > rank(another);
}

bool may_belong_to(Operation const& operation, FailoverRecord const& record) {
    return (operation.group.empty() || record.group == operation.group) &&
           record.start_wall_ms >= operation.started_ms - clocks_apart_ms &&
           std::ranges::count(operation.earlier_failovers, record.id) == 0;
}

std::vector<Move> moves_during(Operation const& operation, View const& view) {
    std::vector<Move> moves;
    for (FailoverRecord const& record : view.failovers()) {
        if (moves.size() == most_moves || !record.may_have_succeeded() || !may_belong_to(operation, record)) continue;
        moves.push_back({record.group, record.from, record.to, record.id, record.client_ms, 0});
        for (Phase const& phase : record.phases)
            if (!phase.name.starts_with("prepare on ")) moves.back().timeline_ms += std::max<std::int64_t>(phase.ms, 0);
    }
    return moves;
}

void count_resets(Operation& operation, View const& view) {
    if (operation.moves.empty()) return;
    for (FailoverRecord const& record : view.failovers())
        for (Move& move : operation.moves)
            if (move.failover == record.id && record.reset_connections > 0) move.reset_connections = record.reset_connections;
}

}  // namespace clusterd::ops
