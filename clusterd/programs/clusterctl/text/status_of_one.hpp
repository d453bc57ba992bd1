// `clusterctl status NAME`: the status of one group, resource or node.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

int print_status_of_one(Options const& options, std::string const& name);

}  // namespace clusterd::tool
