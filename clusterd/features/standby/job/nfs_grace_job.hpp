// The job `nfs-grace`: it gets an NFS server's unit, and answers "ended" when its grace period has, or "stopped" if the server has.
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

void run_nfs_grace_job(JobChannel& channel);

}  // namespace clusterd
