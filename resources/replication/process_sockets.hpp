// Access to the sockets of a database server's process.
#pragma once

#include <functional>

namespace clusterd {

// Calls `use` with a duplicate of each socket that the kernel lets this process have. Returns whether those were all.
bool for_each_socket_of(int pid, std::function<void(int)> const& use);

bool listens_on_port(int pid, int port);

// Ends the process's connections, and makes its listening sockets refuse new ones. Returns whether that was possible.
bool shut_down_sockets_of(int pid);

// Makes the process's unanswered TCP connection attempts to this port fail at once.
void abort_connection_attempts(int pid, int port);

}  // namespace clusterd
