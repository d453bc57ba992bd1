// `clusterctl clients`: shows what the nodes see when they try the services as clients do, and accepts intended changes.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

void add_clients(Syntax const& app, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool
