// The job `copies`, which sends and receives the moments of all <data storage="copy"> for the duty of the same name.
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd::copying {

void run_copies_job(JobChannel& channel);

}  // namespace clusterd::copying
