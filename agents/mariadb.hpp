// The `mariadb` check: does a MariaDB server accept clients, and does it respond to a query?
//
// MariaDB blocks an address after max_connect_errors abandoned handshakes, so this check always completes the handshake.
// Without a user it logs in under a name that need not exist, and "access denied" proves that the server is working.
#pragma once

#include "agents/agent.hpp"

namespace clusterd {

AgentPtr make_mariadb_agent(HealthSpec const& health, ResourceSpec const& resource, GuardClient& guard, GuardEvents& events);

}  // namespace clusterd
