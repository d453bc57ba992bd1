// A socket may start a service by an alias, as syslog.socket does. Disabling the service deletes the alias, and the socket then
// fails.
#pragma once

#include <string>

namespace clusterd::procedures {

// Repeats such aliases of the unit in /usr/local/lib, where they do not make it enabled.
void keep_socket_aliases(std::string const& unit);

}  // namespace clusterd::procedures
