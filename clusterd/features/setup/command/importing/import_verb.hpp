// `clusterctl import`: translates a keepalived or Pacemaker configuration (config/import), and writes its secret files.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

// The configuration was printed and is valid, but the cluster would behave differently from the original.
inline constexpr int exit_import_differs = 6;

void add_import(Syntax const& app, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool
