// The job "adoption" performs one step of wire/database_step.hpp, and the job "unit" one of wire/adopted_server.hpp.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

void run_adoption_job(JobChannel& channel);
void run_unit_job(JobChannel& channel);

// Enables and starts a unit that has left the cluster.
void start_released_unit(std::string const& unit);
void offer_hand_back_actions(procedures::Performer& performer);

}  // namespace clusterd
