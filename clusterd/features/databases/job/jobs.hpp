// The jobs of the feature databases. all_jobs.cpp gives them their names.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

// The job "audit". It takes an AuditOrder, and answers with a DatabaseAudit (wire/database_audit.hpp).
void run_audit_job(JobChannel& channel);

// Validates a resource's files, and reloads its unit if it has one.
void run_reload_job(JobChannel& channel);
// Reloads a unit if its profile says that this closes its connections. For the name of a program, the reply is "HUP" if that
// signal has the same effect (programs/worker/finishing/graceful_close.hpp).
void run_close_connections_job(JobChannel& channel);

// The job "adoption" performs one step of wire/database_step.hpp, and the job "unit" one of wire/adopted_server.hpp.
void run_adoption_job(JobChannel& channel);
void run_unit_job(JobChannel& channel);
// Enables and starts a unit that has left the cluster.
void start_released_unit(std::string const& unit);
void offer_hand_back_actions(procedures::Performer& performer);

}  // namespace clusterd
