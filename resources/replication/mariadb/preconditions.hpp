// What must be true before clusterd starts a MariaDB server or replaces its data.
#pragma once

#include "resources/replication/mariadb/settings.hpp"

namespace clusterd::mariadb {

// Checks the programs, the password file, the data directory and the server's configuration. It changes nothing.
Result<ServerOptions> check_installation(Settings const& settings);

// The server that has locked the data, or 0 if there is none or it cannot be identified.
int server_on_data(Settings const& settings);

// Checks that no other server uses the data, the socket or the port. It creates the socket's directory if that is missing.
Result<Done> claim_endpoints(Settings const& settings);

}  // namespace clusterd::mariadb
