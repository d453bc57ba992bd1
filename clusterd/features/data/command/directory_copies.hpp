// `copy verify` and `copy use` for a copied <data>. Both cover all copied directories of its group.
#pragma once

#include "clusterd/core/model/ids.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"

#include <string>

namespace clusterd::tool {

int verify_directory_copies(Options const& options, std::string const& resource);
int use_directory_copy(Options const& options, std::string const& resource, NodeIndex node);

}  // namespace clusterd::tool
