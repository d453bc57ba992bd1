// The process of `clusterctl console` that talks to browsers. It gives up root before it accepts a connection.
#pragma once

#include "clusterd/programs/console/local/local_settings.hpp"

#include <sys/types.h>

namespace clusterd::console {

// Runs in a child of the privileged process, and dies with that process. Its first message on `control` is the port number.
[[noreturn]] void run_network_process(LocalSettings const& settings, int control, pid_t parent);

}  // namespace clusterd::console
