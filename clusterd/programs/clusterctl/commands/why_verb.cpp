// `clusterctl why`: why something is as it is.
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/client/history.hpp"
#include "clusterd/programs/clusterctl/text/why_text.hpp"
#include "clusterd/diagnosis/status.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

namespace clusterd::tool {
namespace {

int why(Options const& options, std::string const& name) {
    Daemon daemon(options.socket);
    auto status = parse_status(daemon.get("/v1/status"));
    if (!status) throw Stop{exit_failed, status.error() + ". Check that clusterctl and clusterd have the same version"};
    auto failovers = parse_failovers(daemon.get("/v1/failovers"));
    if (!failovers) throw Stop{exit_failed, failovers.error()};
    std::int64_t const now = wall_now_ms();
    auto const found = find_why({std::move(*status), fetch_events(daemon, "", most_events, 0), std::move(*failovers)}, name, now);
    if (!found) throw Stop{exit_refused, fmt::format("there is no group, resource or node '{}'; 'clusterctl status' shows all names", name)};
    Paint paint = stdout_paint();
    if (!paint.terminal) paint.width = 1000;  // a program gets a line an event
    std::fputs(options.json ? why_json(*found).c_str() : why_text(*found, paint, now).c_str(), stdout);
    return exit_done;
}

}  // namespace

void add_why(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const name = std::make_shared<std::string>();
    auto const verb = app.add_subcommand("why", "Explain the current state of a group, resource or node: the facts, the rule that applied, the actions and their duration");
    verb.add_option("GROUP|RESOURCE|NODE", *name, "The name of the group, resource or node to explain (default: the whole cluster)");
    verb.callback([&options, &chosen, name] { chosen = [&options, name] { return why(options, *name); }; });
}

}  // namespace clusterd::tool
