// The jobs of the duties in duty/starts. They change nothing on the machine.
#pragma once

#include "clusterd/features/standby/model/messages/start_checks.hpp"
#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

// Reads a PreflightRequest and then the node's name, and sends a PreflightOfNode.
void run_preflight_job(JobChannel& channel);
// Reads a TrialOrder for resources that run on this node, and sends a TrialReport of those that could not start again.
void run_restart_test_job(JobChannel& channel);
// Reads a SelfCheckRequest, and sends a SelfCheckResult.
void run_self_check_job(JobChannel& channel);

// The parts of the self-check that have files of their own.
// Call it before the path is examined.
void watch_for_self_check(std::string const& path, SelfCheckResult& result);
void check_next_boot(SelfCheckRequest const& request, SelfCheckResult& result);
void check_own_programs(SelfCheckRequest const& request, SelfCheckResult& result);
void check_own_unit(SelfCheckRequest const& request, SelfCheckResult& result);
void check_running_servers(SelfCheckRequest const& request, SelfCheckResult& result);

}  // namespace clusterd
