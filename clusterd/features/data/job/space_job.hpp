// Measures the free space of filesystems (features/data/duty/space_duty.hpp).
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

void run_space_job(JobChannel& channel);

}  // namespace clusterd
