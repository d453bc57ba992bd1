// The record of a long operation (docs/internals/operations.md), as it is stored, sent to the peer and shown by the API.
// An update outlives the version that began it, so a member that is added later must be a std::optional.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::ops {

enum class Kind : std::uint8_t { update, restart, rolling_restart, drill };
// Only an update can be `stopped`, and then waits for --resume or --abort. The states after it are final.
enum class State : std::uint8_t { running, stopped, done, failed, refused, timed_out, aborted };

enum class StepKind : std::uint8_t {
    // The update of one node, in this order.
    fetch,
    spare,
    drain,
    finish,
    install,
    reboot,
    rejoin,
    trial,
    ready,
    resume,
    // The others.
    home,
    settle,
    stop,
    start,
    reload,
    choose_order,
    restart_replica,
    restarted,
    probe,
    move,
    freeze,
    arrive,
    measure,
    // The migration of the applications of one owner, in this order.
    survey,
    provide,
    separate,
    stage,
    migrate,
    reunite,
};

struct Order {
    std::string id = {};  // Of an existing operation.
    std::string target = {};
    std::string user = {};
    std::string reason = {};
    bool rolling = false;
    std::int64_t wait_ms = 1'200'000;  // The limit of each wait.
    // For an update.
    std::string command = {};
    std::vector<std::string> packages = {};
    std::string reboot = "auto";
    bool failback = true;
    bool trial = true;
    std::optional<bool> force = {};  // A failure that is known in advance only causes a warning.
    bool operator==(Order const&) const = default;
};

struct Step {
    StepKind kind = StepKind::settle;
    std::string node = {};  // The node that it is about. That node also performs the step of an update.
    std::string text = {};  // It is empty if the step is not worth showing.
    std::vector<std::string> names = {};
};

struct ProgressLine {
    std::int64_t n = 0;
    std::int64_t time_ms = 0;
    std::string text = {};
};

struct Move {
    std::string group = {}, from = {}, to = {};
    std::string failover = {};    // Its id in the history, if it is known.
    std::int64_t client_ms = -1;  // -1 means not measured.
    std::int64_t timeline_ms = -1;
    std::optional<std::int64_t> reset_connections = {};
};

// What an update has left undone on a node. The lists are for people.
struct NodeCheck {
    std::string node = {};
    std::vector<std::string> kept_back = {};
    std::vector<std::string> different = {};  // Packages of which the first node has another version.
    std::vector<std::string> replaced = {};   // Processes that run replaced code.
    bool needs_reboot = false;
};

// The applications of one node whose own packages are being updated.
struct Migration {
    std::vector<std::string> groups = {};
    std::string versions = {};  // The versions that both nodes are to get. Only packaging/update-application reads this list.
    std::string standby = {};   // It is set while the groups may be pinned to the other node.
    bool has_begun = false;     // A node's packages may have changed.
};

struct Operation {
    std::string id = {};
    Kind kind = Kind::restart;
    Order order = {};
    std::string group = {};  // It is empty for an update.
    std::vector<Step> steps = {};
    std::vector<std::string> notes = {};  // What to know before agreeing to the plan.
    std::int64_t started_ms = 0, ended_ms = 0;

    State state = State::running;
    std::uint32_t step = 0;
    std::string waiting = {};
    std::vector<ProgressLine> progress = {};  // The newest 100.
    std::string message = {}, next = {};
    std::string command = {}, reason_code = {};  // The last command's id, and the code of its failure.
    std::vector<Move> moves = {};
    std::vector<std::string> updated = {};

    std::string holder = {};  // The node that works on it. The other node changes the record only with a new epoch.
    std::int64_t epoch = 0, revision = 0;
    State ending = State::running;  // If it is not `running`, the holder is cleaning up and will then enter this state.
    bool abort_wanted = false;
    std::string boot = {};    // The boot of the node that began it.
    std::string memo = {};    // Stored before an act that must not be repeated.
    std::string paused = {};  // The node that it has paused.
    bool needs_reboot = false;
    std::vector<std::string> earlier_failovers = {};
    std::optional<std::vector<NodeCheck>> checks = {};
    std::optional<std::string> tried_versions = {};  // The first node's packages, until the update is over.
    std::optional<Migration> migration = {};
    std::optional<std::vector<std::string>> migrated = {};  // Groups.

    bool is_over() const { return state > State::stopped; }
};

// What the job `operation` is asked, and what any task answers.
struct JobOrder {
    StepKind kind = StepKind::probe;
    Order order = {};
    std::string token = {};  // Names one run of the package manager.
    std::string run_dir = {}, state_dir = {};
    bool reboot = false;
    std::string address = {};
    std::uint16_t port = 0;
    std::int64_t permit_ms = 0;
    std::optional<std::string> tried_versions = {};
    std::optional<std::string> applications = {};  // In the format of packaging/update-application.
};
struct TaskResult {
    State state = State::done;
    std::string message = {};
    std::string code = {};
    std::int64_t client_ms = -1;
    std::optional<NodeCheck> check = {};
    std::optional<std::string> versions = {};  // Only packaging/update-node reads this list.
};

// The node that the rolling part of an update begins with.
std::string const& first_node_of(Operation const& update);

std::string_view word_for(Kind kind);
std::string_view word_for(State state);

std::string order_json(Order const& order);
std::string operation_json(Operation const& operation);
std::string operations_json(std::vector<std::string> const& each_as_json);
// The same for a peer that has just connected. Without it, version 0.7.0 plans no migration.
std::string greeting_json(std::vector<std::string> const& each_as_json);
std::string job_order_json(JobOrder const& order);
std::string task_result_json(TaskResult const& result);

// An order has at most 64 KiB, and all its members are optional. The other documents have at most 8 MiB.
Result<Order> read_order(std::string_view text);
Result<Operation> read_operation(std::string_view text);
Result<std::vector<Operation>> read_operations(std::string_view text);  // It leaves out those that this version cannot read.
Result<JobOrder> read_job_order(std::string_view text);
Result<TaskResult> read_task_result(std::string_view text);

}  // namespace clusterd::ops
