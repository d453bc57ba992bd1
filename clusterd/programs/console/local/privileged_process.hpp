// The process of `clusterctl console` that keeps the caller's rights. It never reads from the network. It starts the
// network-facing process, prints the URLs, and passes that process's calls to the Gatekeeper.
#pragma once

#include "clusterd/programs/console/local/local_settings.hpp"

namespace clusterd::console {

// Returns after SIGINT, SIGTERM or SIGHUP. Throws std::runtime_error if the web server fails. The caller must then end the
// process without running destructors, because calls may still be in progress.
void run_privileged_process(LocalSettings const& settings);

}  // namespace clusterd::console
