// Names the programs of this node that a move would end, because they use a group's data without being part of the group.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

// It is empty if there are none.
std::string warning_about_data_users(Options const& options, Spec const& spec, std::string const& group);
// Prints that warning, unless the group is moving to this node.
void print_data_users(Options const& options, std::string const& group, std::string const& destination);

}  // namespace clusterd::tool
