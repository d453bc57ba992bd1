// Warnings before `apply` about names that do not exist on this node. They are usually typing errors, and would take a service
// down.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

// Checks the interfaces, devices and systemd units of the resources that `proposed` adds or replaces. Prints on stderr.
void warn_about_missing_names(Options const& options, Spec const& active, Spec const& proposed);

}  // namespace clusterd::tool
