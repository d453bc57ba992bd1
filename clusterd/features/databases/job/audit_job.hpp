// The job "audit". It takes an AuditOrder, and answers with a DatabaseAudit (wire/database_audit.hpp).
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

void run_audit_job(JobChannel& channel);

}  // namespace clusterd
