// The table of the groups' checks in `clusterctl status`.
#pragma once

#include "clusterd/programs/clusterctl/text/status_text.hpp"

namespace clusterd::tool {

// The text begins with an empty line. It is empty if none of the groups has a check.
std::string group_checks_text(Status const& status, std::vector<GroupStatus> const& groups, Paint const& paint);

// A clause for each of the group's checks that is failing on the node.
std::vector<std::string> failing_check_texts(Status const& status, GroupStatus const& group, NodeIndex node);

}  // namespace clusterd::tool
