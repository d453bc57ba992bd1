// The job "adoption" performs one step of wire/database_step.hpp.
#pragma once

#include "clusterd/platform/machine/databases/steps.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/programs/agent/jobs/job_channel.hpp"

#include <sys/stat.h>

namespace clusterd {

// A daemon that a test or the demo has started must leave the machine's own servers alone, so its answer is an empty object.
inline void run_adoption_job(JobChannel& channel) {
    ::umask(022);
    std::string const request = channel.receive();
    bool const is_system_service = machine::text_of_file("/proc/self/cgroup").find("/clusterd.service") != std::string::npos;
    channel.send(is_system_service ? machine::perform_database_step(request) : "{}");
}

}  // namespace clusterd
