// The job "storage" (features/data/model/messages/storage_watch.hpp). Each place has a thread, which may hang. The main thread touches no disk.
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

void run_storage_job(JobChannel& channel);

}  // namespace clusterd
