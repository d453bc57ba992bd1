// The `mariadb` check: does a MariaDB server accept clients, and does it respond to a query?
//
// MariaDB blocks an address after max_connect_errors abandoned handshakes, so this check always completes the handshake.
// Without a user it logs in under a name that need not exist, and "access denied" proves that the server is working.
// Connector/C is not used, because it abandons the handshake when the server asks for a plugin that is not installed.
#pragma once

#include "agents/agent.hpp"

namespace clusterd {

AgentPtr make_mariadb_agent(HealthSpec const& health, ResourceSpec const& resource, GuardClient& guard, GuardEvents& events);

}  // namespace clusterd
