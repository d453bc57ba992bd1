// The list of jobs. Each is a function in its own file or folder.
#include "clusterd/programs/agent/files/files_job.hpp"
#include "clusterd/programs/agent/clients/clients_job.hpp"
#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

std::vector<JobEntry> all_jobs() {
    std::vector<JobEntry> all;
    all.push_back({"files", run_files_job});
    all.push_back({"clients", clients::run_clients_job});
    return all;
}

}  // namespace clusterd
