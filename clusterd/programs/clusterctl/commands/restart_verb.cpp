// `clusterctl restart NAME`: an `offline` command followed by `online` commands. Neither is a failure, so no restart is counted,
// and a peer of any release understands both.
//
// `offline` lasts until `online`. Once the first has been given, the second must therefore follow however this process ends.
#include "clusterd/core/model/names.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/programs/clusterctl/commands/restart_plan.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/api.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <thread>

namespace clusterd::tool {
namespace {

RestartPlan current_restart_plan(Options const& options, std::string const& name) {
    Daemon daemon(options.socket);
    auto const status = parse_status(daemon.get("/v1/status"));
    auto const spec = parse_config(daemon.get("/v1/config"), "", Standing::counts).spec;
    if (!status || !spec)
        throw Stop{exit_failed, "cannot read the daemon's response. Check that clusterctl and clusterd have the same version"};
    GroupSpec const* const group = find_by_name(*spec, name).group;
    auto const shown = group == nullptr ? status->groups.end() : std::ranges::find(status->groups, group->name, &GroupStatus::name);
    if (shown == status->groups.end())
        throw Stop{
            exit_refused,
            fmt::format("refused: there is no group or resource '{}'; 'clusterctl status' lists all groups and resources", name)};
    if (shown->draining_to)
        throw Stop{exit_refused,
                   fmt::format("refused: group {} is moving to the other node; wait until the move has finished", group->name)};
    return plan_restart(*group, *shown, name);
}

// The node that owns the named group or resource. It is empty if there is none.
std::string current_owner_of(Daemon& daemon, std::string const& name) {
    auto const status = parse_status(daemon.get("/v1/status"));
    if (!status) return {};
    for (GroupStatus const& group : status->groups) {
        bool const named = group.name == name || std::ranges::count(group.resources, name, &ResourceStatus::name) > 0;
        if (named && group.owner) return status->nodes[at(*group.owner)].name;
    }
    return {};
}

Command restart_step(Verb verb, std::string const& target) {
    Command command;
    command.verb = verb;
    command.target = target;
    return command;
}

// All are given before any is awaited, so that one that fails does not leave the others offline. Returns their ids.
std::vector<std::string> submit_starts(Daemon& daemon, Options const& options, RestartPlan const& plan) {
    auto const deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
    std::vector<std::string> ids;
    while (ids.size() < plan.start.size()) {
        interrupted = false;
        try {
            ids.push_back(submit(daemon, options, restart_step(Verb::online, plan.start[ids.size()])));
        } catch (Stop const& stop) {
            // The worker may be restarting. Giving `online` twice does no harm.
            bool const may_pass = stop.code == exit_no_daemon || stop.code == exit_interrupted || stop.code == exit_timed_out;
            if (!may_pass || std::chrono::steady_clock::now() >= deadline) throw;
            std::this_thread::sleep_for(std::chrono::milliseconds(100));
        }
    }
    return ids;
}

// A child process that gives the `online` commands if this process is killed before it has given them itself.
class StartInsurance {
public:
    StartInsurance(Options const& options, RestartPlan const& plan) {
        int ends[2] = {-1, -1};
        bool const has_pipe = pipe2(ends, O_CLOEXEC) == 0;
        UniqueFd const parent_alive(ends[0]);
        alive_.reset(ends[1]);
        child_ = has_pipe ? fork() : -1;  // The child executes no other program, so os::ChildProcess cannot start it.
        if (child_ < 0)
            throw Stop{exit_failed, fmt::format("cannot start a process: {}; nothing was restarted", std::strerror(errno))};
        if (child_ != 0) return;
        alive_.reset();
        start_when_orphaned(parent_alive.get(), options, plan);
    }
    ~StartInsurance() {
        kill(child_, SIGKILL);
        waitpid(child_, nullptr, 0);
    }
    StartInsurance(StartInsurance const&) = delete;
    StartInsurance& operator=(StartInsurance const&) = delete;

private:
    [[noreturn]] static void start_when_orphaned(int parent_alive, Options const& options, RestartPlan const& plan) {
        setsid();
        char byte = 0;
        while (read(parent_alive, &byte, 1) < 0 && errno == EINTR) continue;
        try {
            Daemon daemon(options.socket);
            submit_starts(daemon, options, plan);
        } catch (...) {
            _exit(exit_failed);
        }
        _exit(exit_done);
    }

    pid_t child_ = -1;
    UniqueFd alive_;
};

class Restart {
public:
    Restart(Options const& options, std::string const& name)
        : options_(options), name_(name), plan_(current_restart_plan(options, name)), daemon_(options.socket) {
        if (options_.reason.empty()) options_.reason = "restart of " + name;
    }

    int run() {
        std::string const old_owner = current_owner_of(daemon_, name_);
        catch_interrupts({SIGHUP, SIGQUIT});
        std::signal(SIGPIPE, SIG_IGN);
        std::vector<std::string> const ids = plan_.stop_first ? stop_and_submit_starts() : submit_starts(daemon_, options_, plan_);
        if (options_.no_wait) return print_result(ids.back(), "running", name_ + " is being started");
        std::string last_message;
        for (std::string const& id : ids) last_message = await_start(id);
        std::string message = plan_.start == std::vector{name_} ? last_message : name_ + " is online";
        if (plan_.whole_group && !plan_.left_offline.empty())
            message = fmt::format("{} is online, except for {}", name_, fmt::join(plan_.left_offline, ", "));
        if (std::string const owner = current_owner_of(daemon_, name_); owner != old_owner && !owner.empty() && !old_owner.empty())
            message = fmt::format("{0} is online, but its group has moved from {1} to {2}. See 'clusterctl why {0}'", name_,
                                  old_owner, owner);
        return print_result(ids.back(), "done",
                            (plan_.stop_first ? "restarted: " : "started, because it was not running: ") + message);
    }

private:
    std::vector<std::string> stop_and_submit_starts() {
        print_plan();
        StartInsurance const insurance(options_, plan_);
        std::optional<Stop> failure;
        try {
            await_outcome(daemon_, options_, submit(daemon_, options_, restart_step(Verb::offline, name_)));
        } catch (Stop const& stop) {
            if (stop.code == exit_refused) throw;  // nothing was changed
            failure = stop;
        }
        std::vector<std::string> ids;
        try {
            ids = submit_starts(daemon_, options_, plan_);
        } catch (Stop const& stop) {
            throw left_offline(stop);
        }
        if (!failure) return ids;
        bool const waiting_ended = failure->code == exit_interrupted || failure->code == exit_timed_out;
        if (waiting_ended) failure->message = failure->code == exit_interrupted ? "interrupted" : "timed out";
        failure->message = fmt::format(
            "the restart did not finish: {}\n{} was requested to start again, but the stop may not have finished first. "
            "Check with 'clusterctl status {}'.",
            failure->message, name_, name_);
        throw Stop(*failure);
    }

    std::string await_start(std::string const& id) {
        try {
            return await_outcome(daemon_, options_, id).message;
        } catch (Stop const& stop) {
            if (plan_.stop_first && stop.code != exit_interrupted && stop.code != exit_timed_out) throw left_offline(stop);
            throw;
        }
    }

    Stop left_offline(Stop stop) const {
        stop.message += fmt::format("\n{} may now be offline. To start the resource or group, run: clusterctl start {}", name_,
                                    fmt::join(plan_.start, "; clusterctl start "));
        return stop;
    }

    void print_plan() const {
        if (options_.json) return;
        std::string text = "Restarting " + name_;
        if (!plan_.dependents.empty()) text += fmt::format(" and its dependents: {}", fmt::join(plan_.dependents, ", "));
        if (!plan_.left_offline.empty())
            text += fmt::format(". Already offline and not started: {}", fmt::join(plan_.left_offline, ", "));
        std::printf("%s.\n", text.c_str());
        std::fflush(stdout);
    }

    int print_result(std::string const& id, std::string_view outcome, std::string const& message) const {
        std::printf("%s\n", (options_.json ? outcome_json(id, outcome, message) : printable(message)).c_str());
        return exit_done;
    }

    Options options_;
    std::string const name_;
    RestartPlan const plan_;
    Daemon daemon_;
};

}  // namespace

void add_restart(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const name = std::make_shared<std::string>();
    auto const verb = app.add_subcommand("restart",
                                         "Restart a resource or a group on the same node. Resources that depend on the resource "
                                         "are restarted too. The restart is not counted as a failure");
    verb.add_option("RESOURCE|GROUP", *name, "The name of the resource or group to restart").required();
    verb.callback([&options, &chosen, name] { chosen = [&options, name] { return Restart(options, *name).run(); }; });
}

}  // namespace clusterd::tool
