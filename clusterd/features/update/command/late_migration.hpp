// `clusterctl update --migrate` and `--migrated`, for packages that were upgraded while their group's data was elsewhere.
#pragma once

#include "clusterd/features/update/command/following.hpp"

namespace clusterd::tool {

int migrate_late(Options const& options, std::string const& group, bool runs_scripts);

}  // namespace clusterd::tool
