// `clusterctl protect`, and `clusterctl is-owner` for the users' own jobs.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool::protect {

void add_protect(Syntax const& app, Options const& options, Chosen& chosen);
void add_is_owner(Syntax const& app, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool::protect
