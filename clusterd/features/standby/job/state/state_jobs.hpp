// The jobs of the duties "state" and "standby-writes". Their lines are in wire/application_state.hpp.
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

// Answers a StateOrder with a StateReport.
void run_state_job(JobChannel& channel);

// Follows the newest WatchOrder. It sends a SeenWrite for a write in a new place, and one without a path if a candidate has
// changed.
void run_writes_job(JobChannel& channel);

// Returns the StandbyDirectories that it gets, with their newest writes.
void run_standby_writes_job(JobChannel& channel);

}  // namespace clusterd
