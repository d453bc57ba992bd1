// Finds what was written to a standby's own directory, which the mount of a <data> will hide.
#pragma once

#include "clusterd/wire/application_state.hpp"

namespace clusterd::applications {

// Sets `file` and `written_ms` to the newest file that was created or written after `since_ms`, or clears them. It examines at most
// 100,000 entries, and enters no mount. Logs, caches and temporary files do not count, nor does a change of owner or mode.
void find_newest_write(procedures::StandbyDirectory& directory);

}  // namespace clusterd::applications
