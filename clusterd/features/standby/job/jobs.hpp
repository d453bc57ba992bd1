// The jobs of the feature standby. all_jobs.cpp gives them their names.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

// The job of the duty `compare`. Its line is a verb, a space and a document of wire/machine_facts.hpp.
// Responds with a JSON object, or with the text of an error.
void run_compare_job(JobChannel& channel);

// The job `nfs-grace`: it gets an NFS server's unit, and answers "ended" when its grace period has, or "stopped" if the server has.
void run_nfs_grace_job(JobChannel& channel);

// Answers a StateOrder with a StateReport.
void run_state_job(JobChannel& channel);
// Follows the newest WatchOrder. It sends a SeenWrite for a write in a new place, and one without a path if a candidate has
// changed.
void run_writes_job(JobChannel& channel);
// Returns the StandbyDirectories that it gets, with their newest writes.
void run_standby_writes_job(JobChannel& channel);
// Gets the paths that have seals, and returns their SealVictims. It clears the failures of the distribution's housekeeping.
void run_seal_victims_job(JobChannel& channel);

// The job `trial`: reads one TrialTask and answers with a TrialResult. Its shared descriptor is the worker's inotify instance.
void run_trial_job(JobChannel& channel);

namespace firewalls {
void offer_firewall_trials(procedures::Performer& performer);
}  // namespace firewalls

namespace clients {
// The job `clients`: it performs the step that each received survey names, and returns the survey with the results.
void run_clients_job(JobChannel& channel);
}  // namespace clients

}  // namespace clusterd
