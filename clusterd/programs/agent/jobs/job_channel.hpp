// A job's end of its connection to the worker (duties/job.hpp). all_jobs.cpp lists the jobs.
#pragma once

#include "clusterd/wire/job_lines.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

// The process exits when the worker has closed the connection.
class JobChannel {
public:
    std::string receive();
    // Does not wait. Call it until it returns nothing before polling fd().
    std::optional<std::string> try_receive();
    // `line` contains no newline.
    void send(std::string line) const;
    int fd() const { return fd_; }

private:
    int fd_ = job_descriptor;
    JobLines lines_;
};

struct JobEntry {
    std::string_view name;
    void (*run)(JobChannel& channel);
};

std::vector<JobEntry> all_jobs();
// The main function of `cluster-agent job NAME`.
int run_job(std::string_view name);

}  // namespace clusterd
