// The test of a protected application: a move to the other node, and back.
#pragma once

#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"

namespace clusterd::tool::protect {

// Each move waits until every copy is current. Before it throws Stop, it brings the group back to the first node if it can.
void test_by_moves(DaemonPair& pair, std::string const& group, std::int64_t data_bytes);

}  // namespace clusterd::tool::protect
