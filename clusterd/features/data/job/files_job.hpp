// The job that keeps files equal. It runs a SetKeeper for each set, and is replaced when the sets change.
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

void run_files_job(JobChannel& channel);

}  // namespace clusterd
