#include "clusterd/features/update/command/operations_verb.hpp"

#include "clusterd/features/update/command/following.hpp"
#include "clusterd/features/update/model/proof.hpp"
#include "clusterd/features/update/model/record.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"

#include <fmt/format.h>

#include <cstdio>

namespace clusterd::tool {
namespace {

void print_what_clients_saw(std::vector<ops::Move> const& moves) {
    if (moves.empty()) return;
    Table table;
    for (ops::Move const& move : moves) {
        std::string seen =
            move.timeline_ms < 0 ? "not measured" : "a gap of up to " + for_people(move.timeline_ms) + " by the timeline";
        if (move.client_ms >= 0) seen = move.client_ms == 0 ? "no interruption" : "no response for " + for_people(move.client_ms);
        if (move.reset_connections)
            seen = (move.client_ms == 0 ? "" : seen + ", and ") + ops::resets_in_words(*move.reset_connections);
        table.add({{"  " + move.group}, {move.from + " -> " + move.to}, {seen}});
    }
    std::printf("\nWhat clients saw:\n%s\n", table.text(stdout_paint()).c_str());
}

int list_operations(Options const& options) {
    Daemon daemon(options.socket);
    std::string const json = ask_duty(daemon, "operations/list");
    auto const all = ops::read_operations(json);
    if (!all) throw Stop{exit_failed, all.error()};
    if (options.json || all->empty()) {
        std::puts(options.json ? json.c_str() : "There has been no update, restart or drill.");
        return exit_done;
    }
    Table table;
    table.add({{"ID"}, {"BEGUN"}, {"OPERATION"}, {"BY"}, {"STATE"}});
    for (ops::Operation const& each : *all)
        table.add({{each.id},
                   {local_time(each.started_ms, wall_now_ms())},
                   {ops::title_of(each)},
                   {printable(each.order.user)},
                   {std::string(ops::word_for(each.state)), each.state == ops::State::done ? Tone::good : Tone::warn}});
    std::fputs(table.text(stdout_paint()).c_str(), stdout);
    return exit_done;
}

}  // namespace

std::set<std::string> failovers_of_drills(Options const& options) {
    Daemon daemon(options.socket);
    std::set<std::string> ids;
    auto const all = ops::read_operations(try_duty(daemon, "operations/list").body);
    if (!all) return ids;
    for (ops::Operation const& each : *all)
        for (ops::Move const& move : each.moves)
            if (each.kind == ops::Kind::drill) ids.insert(move.failover);
    return ids;
}

int show_operation(Options const& options, ops::Operation const& begun, std::int64_t shown, bool abort_expected) {
    Daemon daemon(options.socket);
    // The usual timeout is too short for an update, whose steps have their own limits.
    Following const how{.timeout = options.timeout_text == Options().timeout_text ? Duration::max() : options.timeout,
                        .silence = std::chrono::milliseconds(begun.order.wait_ms),
                        .with_times = true,
                        .shown = shown,
                        .enough = [&options](ops::Operation const&) { return options.no_wait; }};
    ops::Operation const operation = follow_operation(daemon, options, begun, how);
    bool const runs = operation.state == ops::State::running;
    if (!options.json && !runs) print_what_clients_saw(operation.moves);
    if (!runs && operation.state != ops::State::done && !(abort_expected && operation.state == ops::State::aborted)) {
        Stop failure = failure_of(operation);
        failure.result = ops::operation_json(operation);
        throw Stop(failure);
    }
    std::string const text =
        runs ? fmt::format("The {} is running. To follow it: clusterctl operations {}", ops::title_of(operation), operation.id)
             : fmt::format("{}: {}", ops::word_for(operation.state), printable(operation.message));
    std::puts((options.json ? ops::operation_json(operation) : text).c_str());
    if (!options.json && !runs && !operation.next.empty()) std::puts(operation.next.c_str());
    return exit_done;
}

void add_operations(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const id = std::make_shared<std::string>();
    auto const verb = app.add_subcommand("operations", "List the recent updates, restarts and drills, or follow one of them");
    verb.add_option("OPERATION", *id, "The id of the operation to follow. The exit code is then the operation's");
    verb.callback([&options, &chosen, id] {
        chosen = [&options, id] {
            if (id->empty()) return list_operations(options);
            Daemon daemon(options.socket);
            return show_operation(options, ask_operations(daemon, "show", {.id = *id}));
        };
    });
}

}  // namespace clusterd::tool
