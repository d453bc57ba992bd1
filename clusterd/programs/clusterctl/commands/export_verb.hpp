// `clusterctl export pacemaker`: writes the configuration as the files of a Pacemaker cluster.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

void add_export(Syntax const& app, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool
