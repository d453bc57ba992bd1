// MariaDB logs neither INSTALL SONAME nor UNINSTALL, so the replica repeats them itself.
#pragma once

#include "resources/replication/mariadb/session.hpp"

#include <set>

namespace clusterd::mariadb {

// Returns the primary's plugins. Only a plugin of `earlier`, the previous result, is uninstalled: after a failover, the new primary
// may lack one that the data needs. The audit reports a plugin that cannot be loaded.
std::set<std::string> follow_plugins(Session& primary, Session& replica, std::set<std::string> const& earlier, Instant deadline);

}  // namespace clusterd::mariadb
