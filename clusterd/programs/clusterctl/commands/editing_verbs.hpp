// `clusterctl add ...` and `clusterctl remove NAME`: they edit the active configuration, and apply the result.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "config/text/values.hpp"

namespace clusterd::tool {

void add_editing(Syntax const& app, Options const& options, Chosen& chosen);

// They supply the prefix length of a new address.
std::vector<IpPrefix> subnets_of_this_machine();

}  // namespace clusterd::tool
