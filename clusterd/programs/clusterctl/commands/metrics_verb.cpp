// `clusterctl metrics`: what this node's daemon counts and measures, as Prometheus reads it.
#include "clusterd/programs/clusterctl/client/daemon.hpp"


#include <cstdio>

namespace clusterd::tool {

void add_metrics(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const verb = app.add_subcommand("metrics", "Print this node's metrics in the Prometheus text format");
    verb.callback([&options, &chosen] {
        chosen = [&options] {
            Daemon daemon(options.socket);
            std::fputs(daemon.get("/metrics").c_str(), stdout);
            return int{exit_done};
        };
    });
}

}  // namespace clusterd::tool
