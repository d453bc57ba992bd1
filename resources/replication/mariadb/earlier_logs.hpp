// Continues the binary log of a server that clusterd adopts, so that replicas outside the pair keep their place in it.
//
// The earlier files keep their names, and become the first entries of clusterd's index. The server takes its GTIDs from the last.
#pragma once

#include "resources/replication/mariadb/settings.hpp"

namespace clusterd::mariadb {

// The log of this foreign copy is the earlier server's, and has none of the pair's GTIDs.
inline constexpr char const* inherited_marker = "clusterd-inherited";

// Call this before a foreign copy starts. It does nothing unless another server has written a binary log since clusterd last ran
// one here, because an older log does not describe the data.
Result<Done> inherit_earlier_logs(Settings const& settings, ServerOptions const& options);

}  // namespace clusterd::mariadb
