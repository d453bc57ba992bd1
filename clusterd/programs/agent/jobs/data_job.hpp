// The job "data" performs one action of wire/actions/data.hpp.
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

void run_data_job(JobChannel& channel);

}  // namespace clusterd
