// `clusterctl drill GROUP [--hard]`. The steps are in features/update/model/drill_steps.cpp.
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/update/command/following.hpp"
#include "clusterd/features/update/command/move_precautions.hpp"
#include "clusterd/features/update/model/plans.hpp"
#include "clusterd/features/update/model/proof.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/programs/clusterctl/text/questions.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <cstdio>

namespace clusterd::tool {
namespace {

struct DrillRequest {
    std::string group;
    bool hard = false, yes = false, force = false;
};

std::optional<FailoverRecord> timeline_of(Daemon& daemon, ops::Move const& leg) {
    if (leg.failover.empty()) return std::nullopt;
    auto const record =
        parse_failover(daemon.request("GET", "/v1/failovers/" + Daemon::escaped(leg.failover), "", answer_within()).body);
    return record ? std::optional(*record) : std::nullopt;
}

void print_leg(Daemon& daemon, ops::Move const& leg) {
    Paint const paint = stdout_paint();
    std::string seen = leg.client_ms < 0
                           ? "client downtime was not measured, because no health check of the group names an address and port"
                           : "a client got no response for " + for_people(leg.client_ms);
    if (leg.reset_connections) seen += ", and " + ops::resets_in_words(*leg.reset_connections);
    std::printf("%s\n", paint(Tone::strong, fmt::format("{} -> {}: {}", leg.from, leg.to, seen)).c_str());
    if (auto const record = timeline_of(daemon, leg)) {
        std::int64_t total = 0;
        std::vector<std::string> phases;
        for (Phase const& phase : record->phases) {
            total += std::max<std::int64_t>(phase.ms, 0);
            phases.push_back(fmt::format("{} {} ms", phase.name, phase.ms));
        }
        std::string const text = fmt::format("the timeline shows {} ({}): {}", for_people(total), record->id, listed(phases));
        std::printf("  %s\n", wrapped(text, paint.terminal ? paint.width : 1000, 2).c_str());
    }
}

JsonObject leg_json(Daemon& daemon, ops::Move const& leg) {
    auto const record = timeline_of(daemon, leg);
    return {{"from", leg.from},
            {"to", leg.to},
            {"client_ms", leg.client_ms < 0 ? JsonValue() : leg.client_ms},
            {"failover", record ? JsonValue::encoded(failover_json(*record)) : JsonValue()}};
}

void confirm_drill(Options const& options, DrillRequest const& asked, ops::View const& view) {
    if (auto const plan = ops::plan_operation(asked.hard ? "hard-drill" : "drill", {.target = asked.group}, view); !plan)
        throw Stop{exit_refused, plan.error()};
    std::string const from = view.owner_of(asked.group);
    std::vector<std::string> groups;
    for (GroupStatus const& group : view.status.groups)
        if (group.name == asked.group || (asked.hard && group.owner == view.status.self)) groups.push_back(group.name);
    warn_about_move(options, groups);
    if (asked.yes || !user_can_answer()) return;
    std::erase(groups, asked.group);
    std::string const question = fmt::format(
        "This drill interrupts the service: the drill moves group {} from {} to {} and back.{}{} Continue?", asked.group, from,
        view.other_than(from), asked.hard ? " To cause the first move, the drill freezes clusterd on this node." : "",
        groups.empty() ? "" : " The following groups also fail over, and are not moved back: " + listed(groups) + ".");
    if (!user_agrees(question)) throw Stop{exit_failed, "the drill was cancelled; nothing was done"};
}

// A frozen worker answers only after its thaw.
void cancel_drill(Daemon& daemon, std::string const& id, Duration patience) {
    interrupted = false;
    for (Instant const deadline = boot_now() + patience;;) {
        try {
            ask_operations(daemon, "cancel", {.id = id, .user = user_name()});
            return;
        } catch (Stop const& stop) {
            if (stop.code != exit_timed_out || boot_now() >= deadline) throw;
        }
    }
}

// Ctrl-C ends the drill, but a lost session does not.
ops::Operation follow_drill(Daemon& daemon, Options const& options, ops::Operation const& drill, Duration permit) {
    Duration const silence = 2 * permit + std::chrono::seconds(30);
    try {
        return follow_operation(daemon, options, drill, {.silence = silence});
    } catch (Stop const& stop) {
        if (stop.code != exit_interrupted) throw;
    }
    cancel_drill(daemon, drill.id, silence);
    follow_operation(daemon, options, drill, {.silence = silence, .shown = INT64_MAX});
    throw Stop{exit_interrupted,
               fmt::format("the drill was interrupted. Run 'clusterctl status' to see where {} is now", drill.group)};
}

int run_drill(Options const& options, DrillRequest const& asked) {
    Daemon daemon(options.socket);
    PairSnapshot const pair(daemon);
    confirm_drill(options, asked, pair.view(daemon));
    ops::Order order = order_from(options, asked.group);
    if (asked.force) order.force = true;
    order.wait_ms = to_ms(options.timeout);
    ops::Operation const begun = ask_operations(daemon, asked.hard ? "hard-drill" : "drill", order);
    ops::Operation const drill = follow_drill(daemon, options, begun, pair.spec.timing.permit);
    if (!options.json)
        for (ops::Move const& leg : drill.moves) print_leg(daemon, leg);
    if (drill.state != ops::State::done) throw failure_of(drill);
    if (options.json)
        print_json({{"group", asked.group},
                    {"hard", asked.hard},
                    {"legs", JsonArray{leg_json(daemon, drill.moves.at(0)), leg_json(daemon, drill.moves.at(1))}}});
    return exit_done;
}

}  // namespace

void add_drill(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const asked = std::make_shared<DrillRequest>();
    auto const verb = app.add_subcommand(
        "drill", "Test a real failover: move a group to the other node and back, and measure the downtime that a client sees");
    verb.add_option("GROUP", asked->group, "The group to test").required();
    verb.add_flag("--hard", asked->hard,
                  "Simulate a hung node: freeze clusterd on this node until the node's permit to run resources expires. This node "
                  "must own GROUP. All groups on this node fail over, but only GROUP is moved back");
    verb.add_flag("--force", asked->force, force_help);
    verb.add_flag("--yes", asked->yes, "Do not ask for confirmation");
    verb.callback([&options, &chosen, asked] { chosen = [&options, asked] { return run_drill(options, *asked); }; });
}

}  // namespace clusterd::tool
