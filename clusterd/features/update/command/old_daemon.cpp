// run_for_old_daemon() of following.hpp, which --remote needs for a node that has not been upgraded.
#include "clusterd/features/update/command/following.hpp"
#include "clusterd/features/update/model/plans.hpp"
#include "clusterd/features/update/model/runner.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"

#include <csignal>
#include <thread>

namespace clusterd::tool {
namespace {

std::vector<std::string> submit_all(Daemon& daemon, Options options, std::vector<Command> const& commands) {
    std::vector<std::string> ids;
    for (Command const& command : commands) {
        options.reason = command.reason;
        ids.push_back(submit(daemon, options, command));
    }
    return ids;
}

void run_steps_here(Daemon& daemon, Options const& options, ops::Operation& operation) {
    for (ops::Runner runner(operation); !operation.is_over(); std::this_thread::sleep_for(std::chrono::milliseconds(20))) {
        auto const task = runner.advance(PairSnapshot(daemon).view(daemon));
        ops::TaskResult result;
        if (auto const* const give = task ? std::get_if<ops::GiveCommands>(&*task) : nullptr) {
            operation.command.clear();
            std::vector<std::string> const ids = submit_all(daemon, options, give->commands);
            operation.command = ids.back();
            if (options.no_wait && give->commands.back().verb == Verb::online) return;
            for (std::string const& id : ids) result.message = await_outcome(daemon, options, id).message;
        }
        runner.task_ended(boot_now(), result);
    }
}

// `offline` lasts until `online`, which must therefore follow however the wait has ended.
void start_after_failure(Daemon& daemon, Options const& options, ops::Operation const& restart, Stop& stop) {
    if (restart.steps.size() == 1 || (restart.step == 0 && stop.code == exit_refused)) return;
    stop.message += "\n" + restart.order.target + " may now be offline. To start the resource or group, run: ";
    for (std::string const& name : restart.steps.back().names) {
        stop.message += (stop.message.ends_with(' ') ? "clusterctl start " : "; clusterctl start ") + name;
        if ((restart.step > 0 && !restart.command.empty()) || stop.code == exit_no_daemon) continue;
        Command online;
        online.verb = Verb::online;
        online.target = name;
        interrupted = false;
        submit(daemon, options, online);
    }
}

}  // namespace

ops::Operation run_for_old_daemon(Daemon& daemon, Options const& options, std::string const& verb, ops::Order const& order) {
    auto planned = ops::plan_operation(verb, order, PairSnapshot(daemon).view(daemon));
    if (!planned) throw Stop{exit_refused, planned.error()};
    catch_interrupts({SIGHUP, SIGQUIT});
    std::signal(SIGPIPE, SIG_IGN);
    try {
        run_steps_here(daemon, options, *planned);
    } catch (Stop& stop) {
        if (planned->kind == ops::Kind::restart) start_after_failure(daemon, options, *planned, stop);
        throw;
    }
    return std::move(*planned);
}

}  // namespace clusterd::tool
