// A firewall rule that admits only the clients' network also blocks a check on the loopback interface. That says nothing about the
// server, and a restart would not help.
#pragma once

#include "agents/agent.hpp"

namespace clusterd {

// True if the resource listens on the port and no client waits there, but a connection to the loopback `address` fails. The kernel
// would complete it even for a server that hangs. An empty address stands for 127.0.0.1.
bool is_behind_local_filter(std::string const& address, int port, std::string const& resource, GuardClient& guard);

}  // namespace clusterd
