// See operation.hpp.
#include "clusterd/wire/operation.hpp"

#include "clusterd/wire/json_builder.hpp"
#include "clusterd/wire/json_struct.hpp"

#include <algorithm>

namespace clusterd::ops {

BOOST_DESCRIBE_ENUM(Kind, update, restart, rolling_restart, drill)
BOOST_DESCRIBE_ENUM(State, running, stopped, done, failed, refused, timed_out, aborted)
BOOST_DESCRIBE_ENUM(StepKind, fetch, spare, drain, finish, install, reboot, rejoin, trial, ready, resume, home, settle, stop, start,
                    reload, choose_order, restart_replica, restarted, probe, move, freeze, arrive, measure, survey, provide,
                    separate, stage, migrate, reunite)
BOOST_DESCRIBE_STRUCT(Order, (), (id, target, user, reason, rolling, wait_ms, command, packages, reboot, failback, trial, force))
BOOST_DESCRIBE_STRUCT(Step, (), (kind, node, text, names))
BOOST_DESCRIBE_STRUCT(ProgressLine, (), (n, time_ms, text))
BOOST_DESCRIBE_STRUCT(Move, (), (group, from, to, failover, client_ms, timeline_ms, reset_connections))
BOOST_DESCRIBE_STRUCT(NodeCheck, (), (node, kept_back, different, replaced, needs_reboot))
BOOST_DESCRIBE_STRUCT(Migration, (), (groups, versions, standby, has_begun))
BOOST_DESCRIBE_STRUCT(Operation, (),
                      (id, kind, order, group, steps, notes, started_ms, ended_ms, state, step, waiting, progress, message, next,
                       command, reason_code, moves, updated, holder, epoch, revision, ending, abort_wanted, boot, memo, paused,
                       needs_reboot, earlier_failovers, checks, tried_versions, migration, migrated))
BOOST_DESCRIBE_STRUCT(JobOrder, (),
                      (kind, order, token, run_dir, state_dir, reboot, address, port, permit_ms, tried_versions, applications))
BOOST_DESCRIBE_STRUCT(TaskResult, (), (state, message, code, client_ms, check, versions))

namespace {

// apt takes a trailing minus for an order to remove the package.
bool is_package_name(std::string const& name) {
    constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+-._:";
    return !name.empty() && name.front() != '-' && name.back() != '-' && name.find_first_not_of(letters) == std::string::npos;
}

void check_order(Order const& order) {
    using json_fields::Bad;
    if (order.wait_ms < 0 || order.wait_ms > 366LL * 86'400'000) throw Bad("wait_ms: at most a year is expected");
    if (order.reboot != "auto" && order.reboot != "always" && order.reboot != "never")
        throw Bad("reboot: auto, always or never is expected");
    if (!order.command.empty() && !order.packages.empty()) throw Bad("a command and packages exclude each other");
    for (std::string const& name : order.packages)
        if (!is_package_name(name)) throw Bad("packages: '" + name + "' is not the name of a package");
}

Order order_with_defaults(json_fields::Fields const& in) {
    boost::json::value whole = json_fields::object_of(Order{});
    for (auto const& member : in.raw()) {
        if (!whole.get_object().contains(member.key())) throw json_fields::Bad(std::string(member.key()) + ": is not known");
        whole.get_object()[member.key()] = member.value();
    }
    auto order = json_fields::read_struct<Order>({whole, ""});
    check_order(order);
    auto const is_control = [](unsigned char letter) { return letter < 0x20 || letter == 0x7f; };
    for (char const* const name : {"id", "target", "user", "reason"}) {
        std::string const text = in.text_or_null(name);
        if (text.size() > 256) throw json_fields::Bad(std::string(name) + ": is longer than 256 characters");
        if (std::ranges::any_of(text, is_control)) throw json_fields::Bad(std::string(name) + ": has a control character");
    }
    return order;
}

Operation checked_operation(json_fields::Fields const& in) {
    auto operation = json_fields::read_struct<Operation>(in);
    check_order(operation.order);
    if (operation.step >= operation.steps.size()) throw json_fields::Bad("step: is out of range");
    return operation;
}

}  // namespace

std::string const& first_node_of(Operation const& update) {
    auto const fetch = std::ranges::find(update.steps, StepKind::fetch, &Step::kind);
    return (fetch == update.steps.end() ? update.steps.front() : *fetch).node;
}

std::string_view word_for(Kind kind) {
    return kind == Kind::rolling_restart ? "rolling restart" : boost::describe::enum_to_string(kind, "");
}

std::string_view word_for(State state) {
    return state == State::timed_out ? "timed-out" : boost::describe::enum_to_string(state, "");
}

std::string order_json(Order const& order) {
    return json_fields::write(json_fields::object_of(order));
}

std::string operation_json(Operation const& operation) {
    return json_fields::write(json_fields::object_of(operation));
}

std::string operations_json(std::vector<std::string> const& each_as_json) {
    return JsonObject{{"operations", json_array(each_as_json, JsonValue::encoded)}}.text();
}

// Version 0.7.0 recognizes a greeting by its first member.
std::string greeting_json(std::vector<std::string> const& each_as_json) {
    return JsonObject{{"migrations", true}, {"operations", json_array(each_as_json, JsonValue::encoded)}}.text();
}

std::string job_order_json(JobOrder const& order) {
    return json_fields::write(json_fields::object_of(order));
}

std::string task_result_json(TaskResult const& result) {
    return json_fields::write(json_fields::object_of(result));
}

Result<Order> read_order(std::string_view text) {
    if (text.size() > 64U << 10U) return Error{"the request is larger than 64 KiB"};
    return json_fields::read<Order>(text.empty() ? "{}" : text, "the request", order_with_defaults);
}

Result<Operation> read_operation(std::string_view text) {
    return json_fields::read<Operation>(text, "the operation", checked_operation);
}

Result<std::vector<Operation>> read_operations(std::string_view text) {
    return json_fields::read<std::vector<Operation>>(text, "the operations", [](json_fields::Fields const& in) {
        std::vector<Operation> all;
        for (boost::json::value const& each : in.array("operations")) {
            try {
                all.push_back(checked_operation({each, ""}));
            } catch (json_fields::Bad const&) {
                continue;
            }
        }
        return all;
    });
}

Result<JobOrder> read_job_order(std::string_view text) {
    return json_fields::read<JobOrder>(text, "the job's order", json_fields::read_struct<JobOrder>);
}

Result<TaskResult> read_task_result(std::string_view text) {
    return json_fields::read<TaskResult>(text, "the job's answer", json_fields::read_struct<TaskResult>);
}

}  // namespace clusterd::ops
