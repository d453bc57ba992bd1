// The jobs of the feature databases. all_jobs.cpp gives them their names.
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

// The job "audit". It takes an AuditOrder, and answers with a DatabaseAudit (wire/database_audit.hpp).
void run_audit_job(JobChannel& channel);

// Validates a resource's files, and reloads its unit if it has one.
void run_reload_job(JobChannel& channel);
// Reloads a unit if its profile says that this closes its connections. For the name of a program, the reply is "HUP" if that
// signal has the same effect (programs/worker/finishing/graceful_close.hpp).
void run_close_connections_job(JobChannel& channel);

}  // namespace clusterd
