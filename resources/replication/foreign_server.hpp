// Stops a server that somebody other than clusterd has started on the data of a replicated resource.
//
// Such a server is usually writable, and neither the guard nor the gate knows of it. If it merely made the start of the
// resource's own server fail, the group would fail over, and both nodes would have a primary.
#pragma once

#include "resources/replication/engine.hpp"

namespace clusterd {

// Asks the server to shut down cleanly, and waits until it has exited. It never kills the server.
Result<Done> stop_foreign_server(ForeignServer const& server, Instant deadline);

}  // namespace clusterd
