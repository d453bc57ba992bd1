// The step machine of a long operation (docs/internals/operations.md). It is pure. Each node has one for each open operation:
// the holder's performs the steps, and the other one watches the holder.
#pragma once

#include "clusterd/features/update/model/turn.hpp"

namespace clusterd::ops {

class Runner {
public:
    // `inherited`: an earlier worker stored the record, so it may be outdated, and this node may not have quorum yet.
    explicit Runner(Operation& operation, bool inherited = false) : operation_(operation), inherited_(inherited) {}

    // Store the record before performing the task. A new task replaces the previous one.
    std::optional<Task> advance(View const& view);
    // False once the last task's result is of no interest. A task that has not begun by then must be dropped.
    bool awaits_task() const { return attempt_.asked != forever && !attempt_.result; }
    void task_ended(Instant now, TaskResult result);

private:
    Turn turn(View const& view);
    void watch_holder(View const& view);
    void forget_lifted_pause(View const& view);
    void end_if_interrupted(View const& view);
    bool may_act(View const& view);
    Verdict clean_up(Turn const& current);
    std::vector<Command> undoing_commands(Turn const& current) const;
    void go_on(View const& view, std::uint32_t steps);
    void fail(View const& view, TaskResult const& failure);
    void end(View const& view, State state);
    void begin_ending(State state, std::string message);

    Operation& operation_;
    bool inherited_;
    bool is_waking_ = inherited_;
    Attempt attempt_;
    Instant apart_since_ = forever;
    Instant needed_since_ = forever;
};

}  // namespace clusterd::ops
