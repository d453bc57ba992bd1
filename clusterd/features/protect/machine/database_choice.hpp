// Tells whether an application that has loaded MariaDB's client library has chosen SQLite instead. It blocks.
#pragma once

#include "clusterd/features/protect/machine/found_paths.hpp"

namespace clusterd::applications {

// True if its settings name a database of SQLite, and none of those that this machine's MariaDB has.
bool has_chosen_sqlite(FoundPaths const& paths);

}  // namespace clusterd::applications
