// The job `operation` answers each JobOrder with a TaskResult (wire/operation.hpp).
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd::ops {

void run_operation_job(JobChannel& channel);
// The job `data-versions` completes a VersionSurvey.
void run_data_versions_job(JobChannel& channel);
// The job `holders` completes a HolderSearch.
void run_holders_job(JobChannel& channel);

}  // namespace clusterd::ops
