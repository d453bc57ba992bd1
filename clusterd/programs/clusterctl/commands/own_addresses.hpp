// The warning of `apply` and `plan` about a node's own address that a new configuration names as a floating one.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

// Prints a warning on stderr for each such address. Prints nothing if the daemon is too old to list the nodes' addresses.
void warn_about_own_addresses(Options const& options, Spec const& proposed);

}  // namespace clusterd::tool
