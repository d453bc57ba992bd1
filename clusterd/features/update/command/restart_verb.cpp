// `clusterctl restart NAME [--rolling]`. The steps are in features/update/model/restart_steps.cpp.
#include "clusterd/features/update/command/following.hpp"
#include "clusterd/features/update/command/move_precautions.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/api.hpp"

#include <algorithm>
#include <cstdio>

namespace clusterd::tool {
namespace {

int restart_by_name(Options const& options, std::string const& name, bool rolling, bool force) {
    Daemon daemon(options.socket);
    ops::Order order = order_from(options, name);
    order.rolling = rolling;
    if (force) order.force = true;
    order.wait_ms = std::max(order.wait_ms, to_ms(options.timeout));
    auto const enough = [&](ops::Operation const& now) {
        return options.no_wait && (rolling || (now.steps[now.step].kind == ops::StepKind::start && !now.command.empty()));
    };
    ops::Operation const begun = ask_operations(daemon, "restart", order);
    ops::Operation const restart = follow_operation(daemon, options, begun, {.timeout = options.timeout, .enough = enough});
    if (restart.state > ops::State::done) throw failure_of(restart);
    std::string const message = options.no_wait ? name + (rolling ? " is being restarted" : " is being started") : restart.message;
    std::string const json = outcome_json(rolling ? restart.id : restart.command, options.no_wait ? "running" : "done", message);
    std::printf("%s\n", (options.json ? json : printable(message)).c_str());
    return exit_done;
}

}  // namespace

void add_restart(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const asked = std::make_shared<ops::Order>();
    auto const verb = app.add_subcommand("restart",
                                         "Restart a resource or a group on the same node. Resources that depend on the resource "
                                         "are restarted too. The restart is not counted as a failure");
    verb.add_option("RESOURCE|GROUP", asked->target, "The name of the resource or group to restart").required();
    verb.add_flag("--rolling", asked->rolling,
                  "For a replicated database: restart the replica, switch over, and restart the other server. If a lowered limit "
                  "requires it, the primary restarts first, in place");
    auto const force = std::make_shared<bool>();
    verb.add_flag("--force", *force, force_help);
    verb.callback([&options, &chosen, asked, force] {
        chosen = [&options, asked, force] { return restart_by_name(options, asked->target, asked->rolling, *force); };
    });
}

}  // namespace clusterd::tool
