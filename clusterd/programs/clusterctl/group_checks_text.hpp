// The table of the groups' checks in `clusterctl status`.
#pragma once

#include "clusterd/programs/clusterctl/status_text.hpp"

namespace clusterd::tool {

// The text begins with an empty line. It is empty if none of the groups has a check.
std::string group_checks_text(Status const& status, std::vector<GroupStatus> const& groups, Paint const& paint);

}  // namespace clusterd::tool
