// Before a move, waits until the group's replica has what the primary's log does not carry: settings and logical slots.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

// Throws Stop if something would still be left behind after a minute. A server that does not respond delays no move for long.
void await_database_handover(Options const& options, std::string const& group);
// The same for every group that a drain would move.
void await_handover_from(Options const& options, std::string const& node);

}  // namespace clusterd::tool
