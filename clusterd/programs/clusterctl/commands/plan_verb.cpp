// `clusterctl plan fail|move|pause|apply`: what would happen, without doing it. The daemon runs its own planner on a copy.
#include "clusterd/programs/clusterctl/commands/apply.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/programs/clusterctl/text/plan_text.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/readiness.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

namespace clusterd::tool {
namespace {

// The forecast assumes that every start succeeds. Adds a remark for each reason to doubt that, and returns the groups in doubt.
std::set<std::string> add_doubts(Forecast& forecast, Readinesses const& both, Command const& command) {
    std::set<std::string> groups;
    for (auto const& node : {both.own, both.peer}) {
        if (!node) continue;
        for (Finding const& item : node->lacks) {
            auto const step = std::ranges::find_if(forecast.steps, [&item, name = node->node](ForecastStep const& s) {
                return s.kind == ForecastStep::Kind::start && s.node == name && s.resource == item.resource;
            });
            if (step == forecast.steps.end()) continue;
            groups.insert(step->group);
            std::string const what = item.message.substr(0, item.message.find_last_not_of('.') + 1);
            forecast.remarks.push_back(fmt::format("{} is not ready to start {}: {}", node->node, item.resource, what));
            if (item.definite && command.moves_groups()) forecast.remarks.back() += ". The command may therefore need --force";
        }
    }
    return groups;
}

int plan(Options const& options, Command const& command, std::string const& question) {
    Daemon daemon(options.socket);
    Duration const wait = std::min<Duration>(options.timeout, std::chrono::seconds(30));
    Reply const reply = daemon.request("POST", fmt::format("/v1/plan?wait_ms={}", to_ms(wait)), command_json(command), wait + answer_within());
    if (reply.status == 503) throw Stop{exit_timed_out, error_of(reply.body)};
    if (!reply.ok()) throw failure_of(reply);
    std::string const& json = reply.body;
    auto answer = parse_plan(json);
    if (!answer) throw Stop{exit_failed, answer.error() + ". Check that clusterctl and clusterd have the same version"};
    if (!answer->typical.refused.empty())
        throw Stop{.code = exit_refused, .message = "the command would be refused, or the command's result cannot be predicted: " + answer->typical.refused, .result = json};
    auto const readiness = parse_readinesses(daemon.request("GET", "/v1/readiness", "", answer_within()).body);
    auto const doubted = readiness ? add_doubts(answer->typical, *readiness, command) : std::set<std::string>();
    if (readiness && answer->used_up) add_doubts(*answer->used_up, *readiness, command);
    std::fputs((options.json ? plan_json(*answer) + "\n" : plan_text(*answer, question, stdout_paint(), doubted)).c_str(), stdout);
    return exit_done;
}

}  // namespace

void add_plan(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const verb = app.add_subcommand("plan", "Predict the steps and the downtime that a failure or a command would cause, without changing anything");
    verb.require_subcommand();
    auto const command = std::make_shared<Command>();
    auto const add = [&](Verb what, char const* target, char const* help, char const* happened) {
        auto const sub = verb.add_subcommand(std::string(spell(what)), help);
        sub.add_option(target, command->target, "The name of the group, resource or node, as written in the cluster's configuration").required();
        sub.callback([&options, &chosen, command, what, happened] {
            chosen = [&options, command, what, happened] {
                command->verb = what;
                return plan(options, *command, fmt::format(fmt::runtime(happened), command->target, command->to.empty() ? std::string() : " to " + command->to));
            };
        });
        return sub;
    };
    add(Verb::fail, "NODE|RESOURCE", "Predict what happens if a node or a resource fails", "{} failed{}");
    add_move_destination(add(Verb::move, "GROUP", "Predict what happens if a group is moved", "{} were moved{}"), command->to);
    add(Verb::pause, "NODE", "Predict what happens if a node is paused", "{} were paused{}").add_flag("--drain", command->drain, "Also predict the move of the node's groups to the other node");

    auto const path = std::make_shared<std::string>();
    auto const planned = verb.add_subcommand("apply", "Show what a new configuration would change");
    planned.add_option("FILE", *path, "The XML file").required();
    planned.callback([&options, &chosen, path] { chosen = [&options, path] { return plan_apply(options, *path); }; });
}

}  // namespace clusterd::tool
