// The jobs of the feature tunnel. all_jobs.cpp gives them their names.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd::tunnel {

// The job "tunnel" makes the interface, the routes and the firewall match a TunnelOrder, and answers with a TunnelReport.
void run_tunnel_job(JobChannel& channel);

// The job "tunnel-test" finds out which TunnelProbes get through the tunnel and the peer's firewall.
void run_tunnel_test_job(JobChannel& channel);

void offer_tunnel_inspection(procedures::Performer& performer);

}  // namespace clusterd::tunnel
