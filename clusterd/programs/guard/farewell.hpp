// The guard's part in telling the peer that a killed clusterd has left nothing running (core/membership/farewell.hpp).
//
// Only the guard's cgroup can prove that no process of a resource is left. Its path is therefore kept in the run directory while
// the guard runs. `clusterd --clean-up` finds the path only if the guard had a cgroup and did not leave the cluster cleanly.
#pragma once

#include "clusterd/programs/guard/util.hpp"

namespace clusterd::guard {

void record_own_cgroup();
// Removes the record. The result is empty if there was no valid record.
Path take_recorded_cgroup();
// Replaces this process with clusterd-worker, which keeps the lock of the run directory. It returns only if that fails.
void run_farewell();

}  // namespace clusterd::guard
