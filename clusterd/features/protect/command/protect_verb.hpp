// `clusterctl protect`, and `clusterctl is-owner` for the users' own jobs.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool::protect {

void add_protect(Syntax const& app, Options const& options, Chosen& chosen);
// The options that `setup` shares with `protect`.
void add_plan_options(Syntax const& verb, std::string& storage, std::string& replicate, std::vector<std::string>& with,
                      std::vector<std::string>& without);
void add_is_owner(Syntax const& app, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool::protect
