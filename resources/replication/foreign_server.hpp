// Isolates and stops a server that somebody other than clusterd has started on the data of a replicated resource.
//
// Such a server is usually writable, and the guard does not know of it. If it merely made the start of the
// resource's own server fail, the group would fail over, and both nodes would have a primary.
#pragma once

#include "resources/replication/engine.hpp"
#include "resources/replication/server_units.hpp"

namespace clusterd {

// Leaves the server's Unix sockets to root and to the server's own user, and disconnects other users. The port gate covers TCP.
void shut_out_local_clients(ForeignServer const& server);

// Asks the server to shut down cleanly, and waits until it has exited. It never kills the server.
Result<Done> stop_foreign_server(ForeignServer const& server, ServerUnits& units, Instant deadline);

}  // namespace clusterd
