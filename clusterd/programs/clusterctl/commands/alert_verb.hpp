// `clusterctl alert test`: both nodes send a test alert to every receiver.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

void add_alert(Syntax const& app, Options const& options, Chosen& chosen);

}  // namespace clusterd::tool
