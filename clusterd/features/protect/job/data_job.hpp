// The job "data" performs one action of wire/actions/data.hpp.
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

void run_data_job(JobChannel& channel);

// Enables and starts a unit that has left the cluster.
void start_released_unit(std::string const& unit);

}  // namespace clusterd
