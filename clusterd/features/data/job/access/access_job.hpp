// The job of the duty "access". It compares what decides access around the files that follow a group with the peer's.
#pragma once

#include "clusterd/features/data/model/messages/access.hpp"
#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd::access_job {

// Responds to an AccessOrder with an AccessReport.
void run(JobChannel& channel);

// Each adds this node's facts to the report, and compares them if the order has the peer's. They may throw.
void examine_parents(procedures::AccessOrder const& order, procedures::AccessReport& report);
void examine_memberships(procedures::AccessOrder const& order, procedures::AccessReport& report);

}  // namespace clusterd::access_job
