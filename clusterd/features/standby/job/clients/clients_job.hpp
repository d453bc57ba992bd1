// The job `clients`: it performs the step that each received survey names, and returns the survey with the results.
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd::clients {

void run_clients_job(JobChannel& channel);

}  // namespace clusterd::clients
