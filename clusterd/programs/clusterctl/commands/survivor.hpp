// `clusterctl online --alone`: continues on this node after the loss of the other one. It shows all that this loses, asks once,
// and gives the commands that status would otherwise advise one by one. Failures are thrown as Stop.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

int continue_alone(Options const& options);

}  // namespace clusterd::tool
