// `clusterctl add accounts`: it selects the Unix accounts that follow a group, and shows them.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

void add_accounts_addition(Syntax const& add, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool
