// `clusterctl witness`: sets up and runs clusterd's own witness. The program clusterd-witness does the work.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

void add_witness(Syntax const& app, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool
