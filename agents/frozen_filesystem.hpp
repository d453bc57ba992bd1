// A backup freezes a filesystem for its snapshot. A server that writes there then looks as if it hung, but a restart would not
// help.
#pragma once

#include <string>
#include <vector>

namespace clusterd {

// Whether a thread of one of these processes waits for the thaw. The kernel counts that wait neither as work nor as pressure.
bool waits_for_frozen_filesystem(std::vector<std::string> const& processes);

}  // namespace clusterd
