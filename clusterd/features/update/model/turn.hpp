// One look at the current step. A step is a function from a Turn to a Verdict, and is called until it ends.
// A new worker calls it with a new Attempt, so a step must be safe to begin again.
#pragma once

#include "clusterd/features/update/model/view.hpp"
#include "clusterd/wire/operation.hpp"

#include <optional>
#include <variant>

namespace clusterd::ops {

// All are given before any is awaited. The result is the first failure, or else the last success.
struct GiveCommands {
    std::vector<Command> commands;
};
struct AskDuty {
    std::string node, duty, verb;
    std::string body = "{}";
};
// Both nodes check their readiness again. It has no result.
struct Inspect {};
using Task = std::variant<GiveCommands, AskDuty, Inspect, JobOrder>;

struct Attempt {
    Instant began = forever;
    Instant asked = forever;  // When the task was given.
    Instant answered = forever;
    Instant calm_since = forever;
    std::optional<TaskResult> result = {};
    std::optional<std::uint64_t> round = {};  // Of the readiness before Inspect.
};

struct Wait {
    std::string obstacle = {};
};
struct Next {
    std::uint32_t steps = 1;
};
using Verdict = std::variant<Wait, Next, Task, TaskResult>;  // A TaskResult is a failure.

struct Turn {
    Operation& operation;
    Step step;
    Attempt& attempt;
    View const& view;

    bool has_asked() const { return attempt.asked != forever; }
    bool is_forced() const { return operation.order.force.value_or(false); }
    Duration elapsed() const { return view.now.mono - attempt.began; }
    Duration limit() const { return std::chrono::milliseconds(operation.order.wait_ms); }
    Command command(Verb verb, std::string const& target, std::string const& to = {}) const;
    JobOrder package_order() const;
    // It is empty if the package manager has succeeded. `what` names its work, such as "download".
    std::optional<Verdict> package_outcome(char const* what) const;

    // Waits until the order's limit, or `at_most`, has passed since the step began, and then fails.
    Verdict wait(std::string const& obstacle, Duration at_most = Duration::max()) const;
    // Waits for the task, and ends the step with its result.
    Verdict outcome() const;
    // After a failed task: lets the step ask again soon.
    Verdict retry(Duration at_most) const;
    // Whether there has been no obstacle for so long.
    bool is_calm(std::string const& obstacle, Duration time) const;
    // A move waits briefly for what a primary has not yet passed on to its replica.
    bool awaits_replica() const;
    // An obstacle for the last step, which waits for a while so that the summary can count the connections that were reset.
    std::string unfinished_connections() const;
};

Verdict update_step(Turn const& turn);
Verdict restart_step(Turn const& turn);
Verdict drill_step(Turn const& turn);

}  // namespace clusterd::ops
