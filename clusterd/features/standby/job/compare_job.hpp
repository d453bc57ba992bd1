// The job of the duty `compare`. Its line is a verb, a space and a document of wire/machine_facts.hpp.
#pragma once

#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

// Responds with a JSON object, or with the text of an error.
void run_compare_job(JobChannel& channel);

}  // namespace clusterd
