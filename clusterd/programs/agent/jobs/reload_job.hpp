// Validates a resource's files, and reloads its unit if it has one (programs/worker/servers/server_duties.hpp).
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

void run_reload_job(JobChannel& channel);

}  // namespace clusterd
