// The internal command with which `replace-node` gives the new machine what the groups need. It changes nothing on this node.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool::protect {

void add_equip_peer(Syntax const& app, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool::protect
