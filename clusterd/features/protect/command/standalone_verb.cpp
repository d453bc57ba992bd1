#include "clusterd/diagnosis/status.hpp"
#include "clusterd/features/protect/command/commands.hpp"
#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/commands/agent_program.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/programs/clusterctl/text/questions.hpp"

#include <fmt/format.h>

#include <memory>

namespace clusterd::tool {
namespace {

struct DepartureRequest {
    bool yes = false, dry_run = false;
};

void refuse_beside_known_peer(Options const& options) {
    std::optional<Status> status;
    (void)procedures::failure_from(
        [&] { status = procedures::value_or_stop(parse_status(Daemon(options.socket).get("/v1/status"))); });
    if (!status) return;
    NodeStatus const& peer = status->nodes[at(other(status->self))];
    if (peer.state == NodeState::up || peer.state == NodeState::paused)
        throw Stop{
            exit_refused,
            fmt::format("refused: clusterd on {0} answers. Stop clusterd on {0}, or use 'clusterctl remove GROUP --hand-back'",
                        peer.name)};
}

int run_departure_step(char const* step) {
    os::ProgramResult const result = os::run_program({agent_program(), "--standalone", step}, {.timeout = std::chrono::hours(48)});
    fmt::print("{}", escape_controls(result.out, Escaping::lines));
    (void)std::fflush(stdout);
    fmt::print(stderr, "{}", escape_controls(result.err, Escaping::lines));
    if (result.code < 0) throw Stop{exit_failed, result.failure};
    return result.code;
}

int run_standalone(Options const& options, DepartureRequest const& asked) {
    if (geteuid() != 0) throw Stop{exit_refused, "refused: this command needs root on the node"};
    if (options.json) throw Stop{exit_usage, "this command has no JSON output"};
    refuse_beside_known_peer(options);
    if (int const code = run_departure_step("plan"); code != exit_done || asked.dry_run) return code;
    if (!asked.yes && !user_can_answer())
        throw Stop{exit_usage, "nothing was changed, because there is no terminal to ask on. Add --yes"};
    if (!asked.yes && !user_agrees("Is that so, and is this machine to run alone?")) throw Stop{exit_failed, "nothing was changed"};
    refuse_beside_known_peer(options);
    return run_departure_step("depart");
}

}  // namespace

void add_standalone(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const asked = std::make_shared<DepartureRequest>();
    auto const verb = app.add_subcommand(
        "standalone", "Leave the cluster, and run this node's data with ordinary units. It needs root, but no daemon and no peer");
    verb.add_flag("--yes", asked->yes, "Confirm that the other node stays off or has clusterd disabled");
    verb.add_flag("--dry-run", asked->dry_run, "Only show the plan, and whether the data is current");
    verb.callback([&options, &chosen, asked] { chosen = [&options, asked] { return run_standalone(options, *asked); }; });
}

}  // namespace clusterd::tool
