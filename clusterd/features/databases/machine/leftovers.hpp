// The files that clusterd's drivers leave in and beside a data directory.
#pragma once

#include "clusterd/wire/database_step.hpp"

namespace clusterd::machine {

// Removes those that hold no data of the user, and returns sentences that list the others. It throws std::runtime_error.
std::vector<std::string> remove_cluster_files(PackagedDatabase const& server);

}  // namespace clusterd::machine
