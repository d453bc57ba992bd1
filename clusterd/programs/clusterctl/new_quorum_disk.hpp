// Another quorum disk for a cluster that runs: `quorum replace`, and what `apply` looks at where a configuration names another one.
#pragma once

#include "clusterd/programs/clusterctl/tool.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/adapters/quorum/admin.hpp"

#include <string>

namespace clusterd::tool {

// Makes it, lets both nodes read it, then the configuration name it, and waits until its vote counts; where that doesn't come, the one before is named again.
// Of the request: path and force.
int replace_quorum_disk(Options const& options, InitRequest request);

// Throws Stop unless the disk that `wanted` names was made for this very cluster, and both nodes read it: without, the cluster would be left with no third vote.
void check_new_quorum_disk(Options const& options, Spec const& wanted);

// The same text, with another path in <quorum disk="...">.
std::string with_quorum_disk(std::string const& xml, std::string const& path);

}  // namespace clusterd::tool
