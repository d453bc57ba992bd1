// online, offline, move, fail, reset, pause, resume: gives the command, shows what happens and answers with what became of it.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/cli/failure.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/features/update/command/database_handover.hpp"
#include "clusterd/features/update/command/move_precautions.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/programs/clusterctl/commands/survivor.hpp"

#include <fmt/format.h>

#include <pwd.h>
#include <unistd.h>
#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <thread>

namespace clusterd::tool {

std::string user_name() {
    if (char const* const sudo = std::getenv("SUDO_USER"); sudo != nullptr && *sudo != 0) return std::string(sudo).substr(0, 200);
    passwd const* const entry = getpwuid(getuid());
    return entry != nullptr ? entry->pw_name : fmt::format("uid {}", getuid());
}

namespace {

using Clock = std::chrono::steady_clock;

struct Ending {
    std::string outcome;  // done | failed | refused | timed-out | lost
    std::string message;
    int code = exit_failed;
    std::string reason_code = {};
};

Ending ending_of(Outcome outcome, CommandProgress::Update last) {
    int const code = outcome == Outcome::done ? exit_done : outcome == Outcome::refused ? exit_refused : exit_failed;
    return {std::string(spell(outcome)), std::move(last.message), code, std::move(last.code)};
}

// The worker may be restarted under us (the guard does it within a second): a moment without an answer is not yet the end.
Reply ask_patiently(Daemon& daemon, std::string const& path, Duration wait, Clock::time_point deadline) {
    auto give_up = Clock::time_point::max();
    while (true) {
        try {
            return daemon.request("GET", path, "", wait + answer_within());
        } catch (Stop const& stop) {
            give_up = std::min({give_up, Clock::now() + std::chrono::seconds(5), deadline});  // from the first that failed: it may have waited long before
            if (stop.code != exit_no_daemon || Clock::now() >= give_up) throw;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
}

Ending wait_for(Daemon& daemon, Options const& options, std::string const& id) {
    auto const deadline = Clock::now() + options.timeout;
    std::uint64_t seen = 0;
    while (true) {
        Duration const left = deadline - Clock::now();
        if (left.count() <= 0) {
            return {"timed-out", fmt::format("the command did not finish within {}, but the cluster is still executing the command. Check with 'clusterctl status'", options.timeout_text),
                    exit_timed_out};
        }
        auto const wait = std::clamp<std::int64_t>(to_ms(left), 1, 20'000);
        Reply const reply = ask_patiently(daemon, fmt::format("/v1/commands/{}?after={}&wait_ms={}", id, seen, wait),
                                          std::chrono::milliseconds(wait), deadline);
        if (!reply.ok()) return {"lost", error_of(reply.body) + ". Check the result with 'clusterctl status'", exit_failed};
        auto const progress = parse_progress(reply.body);
        if (!progress) throw Stop{exit_failed, progress.error()};
        CommandProgress::Update last;
        for (auto const& u : progress->updates) {
            seen = std::max(seen, u.n);
            last = u;
            bool const news = u.outcome == Outcome::running && !u.message.empty();
            if (u.code == reason_name(ReasonCode::start_in_doubt)) {
                if (!options.json && !options.silent) print_doubt(u.message);
            } else if (news && !options.json && !options.silent) {
                std::printf("%s\n", printable(u.message).c_str());
                std::fflush(stdout);
            }
        }
        if (progress->outcome != Outcome::running) return ending_of(progress->outcome, last);
    }
}

void abandon(Daemon& daemon, std::string const& id) {
    interrupted = false;  // this one request may go through
    try {
        daemon.request("DELETE", "/v1/commands/" + id, "", std::chrono::seconds(2));
    } catch (Stop const&) {
        // It only tells the daemon that nobody listens any more.
    }
}

}  // namespace

std::string submit(Daemon& daemon, Options const& options, Command command) {
    command.user = user_name();
    command.reason = options.reason;
    auto const id = parse_accepted(daemon.post("/v1/commands", command_json(command)));
    if (!id) throw Stop{exit_failed, id.error()};
    return *id;
}

CommandResult await_outcome(Daemon& daemon, Options const& options, std::string const& id) {
    Ending end;
    try {
        end = wait_for(daemon, options, id);
    } catch (Stop const& stop) {
        if (stop.code != exit_interrupted) throw;
        abandon(daemon, id);
        throw Stop{exit_interrupted, "stopped waiting, but the command is still running. Check with 'clusterctl status'"};
    }
    if (end.code == exit_timed_out) abandon(daemon, id);
    if (end.code == exit_done) return {end.message, end.reason_code};
    std::string const message = end.outcome + ": " + end.message;
    throw Stop{.code = end.code, .message = printable(message), .result = outcome_json(id, end.outcome, end.message, end.reason_code)};
}

int give_or_stop(Options const& options, Command command) {
    Daemon daemon(options.socket);
    std::string const id = submit(daemon, options, std::move(command));
    if (options.no_wait) {
        std::printf("%s\n",
                    options.json ? outcome_json(id, "running", "").c_str() : fmt::format("submitted as command {}", id).c_str());
        return exit_done;
    }
    catch_interrupts();
    auto const [message, reason_code] = await_outcome(daemon, options, id);
    if (options.silent) return exit_done;
    std::printf("%s\n", (options.json ? outcome_json(id, "done", message, reason_code) : message.empty() ? "done" : printable(message)).c_str());
    return exit_done;
}

int give(Options const& options, Command command) {
    try {
        return give_or_stop(options, std::move(command));
    } catch (Stop const& stop) {
        if (stop.result.empty()) throw;
        return report_failure(stop, options.json);
    }
}

void add_move_destination(Syntax const& verb, std::string& node) {
    auto const argument = verb.add_option("NODE", node, "The node to move the group to (default: the other node)");
    verb.add_option("--to", node, "The same as NODE").type_name("NODE").excludes(argument);
}

namespace {

// on and off are verbs of their own on the command line, since only one of them has an end.
void add_maintenance(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const command = std::make_shared<Command>();
    auto const length = std::make_shared<std::string>();
    auto const persistent = std::make_shared<bool>();
    command->verb = Verb::maintenance;
    auto const verb = app.add_subcommand("maintenance", "Turn maintenance mode on or off for one group, for a node's groups, or for all groups");
    verb.require_subcommand();
    for (bool const on : {true, false}) {
        auto const sub = verb.add_subcommand(on ? "on" : "off", on ? "Start maintenance mode: failures are reported, but cause no restart and no failover" : "End maintenance mode, and start the resources that failed during the maintenance");
        sub.add_option("GROUP|NODE", command->target, "The name of one group, or the name of a node to select all groups on that node (default: all groups)");
        if (on) sub.add_option("--for", *length, "End maintenance mode automatically after this time, such as 30min or 2h (default: maintenance continues until you run `maintenance off`)").type_name("DURATION");
        if (on) sub.add_flag("--persistent", *persistent, "Keep the maintenance when the owner reboots or fails: the other node does not take over");
        sub.callback([&options, &chosen, command, length, persistent, on] {
            chosen = [&options, command, length, persistent, on] {
                command->on = on;
                if (*persistent && !length->empty()) throw Stop{exit_usage, "a persistent maintenance has no time limit; leave out --for or --persistent"};
                if (*persistent) command->for_ms = persistent_maintenance_ms;
                if (!length->empty()) {
                    auto const parsed = parse_timeout(*length);
                    if (!parsed || parsed->count() <= 0) throw Stop{exit_usage, fmt::format("--for {}: a duration such as 30min or 2h is expected", *length)};
                    command->for_ms = to_ms(*parsed);
                }
                return give_or_stop(options, *command);
            };
        });
    }
}

Syntax add_verb(Syntax const& app, Options const& options, Chosen& chosen, Verb verb, std::shared_ptr<Command> const& command,
                   std::string const& target, std::string const& help, std::string const& other_name = {}) {
    auto const sub = app.add_subcommand(other_name.empty() ? std::string(spell(verb)) : other_name, help);
    sub.add_option(target, command->target, "The name of the group, resource or node, as written in the cluster's configuration").required();
    command->verb = verb;
    if (verb == Verb::move || verb == Verb::pause || verb == Verb::resume) sub.add_flag("--force", command->force, force_help);
    sub.callback([&options, &chosen, command] {
        chosen = [&options, command] {
            command->force = command->force && command->moves_groups();
            if (command->verb == Verb::move) confirm_risky_move(options, command->target, command->to);
            if (command->verb == Verb::move && !command->force) command->force = confirm_move_of_held_group(options, command->target);
            if (command->verb == Verb::move) await_database_handover(options, command->target);
            if (command->drain) await_handover_from(options, command->target);
            return give_or_stop(options, *command);
        };
    });
    return sub;
}

void add_online(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const command = std::make_shared<Command>(Command{.verb = Verb::online});
    auto const alone = std::make_shared<bool>(false);
    auto const sub = app.add_subcommand("online", "Start a group, or start a resource together with the resource's dependencies. The group or resource stays online until you run `offline`");
    auto const target = sub.add_option("RESOURCE|GROUP", command->target, "The name of the group or resource, as written in the cluster's configuration");
    sub.add_flag("--alone", *alone, "After the loss of the other node, show what data would be lost, and start all groups on this node. You must type a confirmation").excludes(target);
    sub.callback([&options, &chosen, command, alone, target] {
        if (!*alone && !target.given()) Syntax::misses("RESOURCE|GROUP");
        chosen = [&options, command, alone] { return *alone ? continue_alone(options) : give_or_stop(options, *command); };
    });
}

}  // namespace

void add_commands(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const fresh = [] { return std::make_shared<Command>(); };
    add_online(app, options, chosen);
    add_verb(app, options, chosen, Verb::offline, fresh(), "RESOURCE|GROUP",
             "Stop a group, or stop a resource together with all resources that depend on that resource. The group or resource stays offline until you run `online`");
    add_verb(app, options, chosen, Verb::online, fresh(), "RESOURCE|GROUP", "The same as `online`", "start");
    add_verb(app, options, chosen, Verb::offline, fresh(), "RESOURCE|GROUP", "The same as `offline`", "stop");
    add_restart(app, options, chosen);
    auto const move = fresh();
    add_move_destination(add_verb(app, options, chosen, Verb::move, move, "GROUP", "Move a group to the other node"), move->to);
    add_verb(app, options, chosen, Verb::fail, fresh(), "RESOURCE", "Make a resource fail, to test recovery. The cluster handles and counts the failure like a real failure");
    add_verb(app, options, chosen, Verb::reset, fresh(), "RESOURCE|GROUP", "Clear the failure counts of a resource or group, and start the failed resources again");
    auto const pause = fresh();
    add_verb(app, options, chosen, Verb::pause, pause, "NODE", "Pause a node, so that no group is moved to that node")
        .add_flag("--drain", pause->drain, "Also move the node's groups to the other node");
    auto const resume = fresh();
    add_verb(app, options, chosen, Verb::resume, resume, "NODE", "Resume a paused node, so that groups can move to that node again")
        .add_flag("--failback", resume->failback, "Move back the groups that `pause --drain` moved away");
    add_maintenance(app, options, chosen);
}

}  // namespace clusterd::tool
