// The job "adoption" performs one step of wire/database_step.hpp, and the job "unit" one of wire/adopted_server.hpp.
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

void run_adoption_job(JobChannel& channel);
void run_unit_job(JobChannel& channel);

}  // namespace clusterd
