// The job `trial`: reads one TrialTask and answers with a TrialResult. Its shared descriptor is the worker's inotify instance.
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

void run_trial_job(JobChannel& channel);

}  // namespace clusterd
