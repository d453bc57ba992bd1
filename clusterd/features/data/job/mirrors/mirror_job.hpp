// The job "mirror": it performs one step of features/data/model/messages/mirror_step.hpp on this node.
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

void run_mirror_job(JobChannel& channel);

}  // namespace clusterd
