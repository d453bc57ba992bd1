// A group's cron jobs belong to its unit clusterd-cron@GROUP.service, but cron starts them outside that unit's cgroup. They are
// found by the variable that names their group (packaging/cron-shell). Each function takes the cgroup of any unit.
#pragma once

#include "clusterd/programs/guard/util.hpp"

namespace clusterd::guard {

// The file without which no job of the group starts. It is empty for another unit.
Path cron_gate_of(char const* unit);

// Moves the running jobs and their descendants into the unit's cgroup if that is frozen, and kills them otherwise. Returns the
// number of processes that were neither frozen nor gone.
int end_cron_jobs_of(char const* unit);

}  // namespace clusterd::guard
