// Jobs: the child processes `cluster-agent job NAME`, which do a duty's slow work at normal priority. The worker and a job exchange
// lines, usually of JSON. The other end is programs/agent/jobs/job_channel.hpp.
//
// A job needs no permit, so it must never start a resource where clients can reach it. It ends with the worker.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/platform/loop/loop.hpp"

#include <functional>
#include <list>
#include <memory>
#include <string>
#include <string_view>

namespace clusterd {

// Destroying it kills the job's process group without waiting, and no callback follows. A callback may destroy it.
class Job {
public:
    struct Callbacks {
        std::function<void(std::string const& line)> line;
        std::function<void(std::string const& why)> ended;  // After the last line, or if the job could not be started.
    };
    virtual ~Job() = default;
    // Never blocks. `line` contains no newline. A job that leaves 16 MiB unread, or sends a longer line, is ended.
    virtual void send(std::string_view line) = 0;
};

// Neither function calls back before it returns.
class Jobs {
public:
    virtual ~Jobs() = default;
    virtual std::unique_ptr<Job> start(std::string const& name, Job::Callbacks callbacks) = 0;
    // Sends one line and passes the job's first line to `done`. The job is then killed, as it is when `patience` ends.
    std::unique_ptr<Job> run(std::string const& name, std::string_view line, Duration patience,
                             std::function<void(Result<std::string>)> done) {
        return run_sharing(-1, name, line, patience, std::move(done));
    }
    // The job also gets `shared` as job_shared_descriptor. The caller must never close it.
    virtual std::unique_ptr<Job> run_sharing(int shared, std::string const& name, std::string_view line, Duration patience,
                                             std::function<void(Result<std::string>)> done) = 0;
};

// The real jobs. `program` is cluster-agent.
std::unique_ptr<Jobs> make_job_processes(Loop& loop, std::string program);

// Jobs that run side by side, each as with Jobs::run. Destroying the set kills them.
class JobSet {
public:
    explicit JobSet(Jobs& jobs) : jobs_(jobs) {}
    void run(std::string const& name, std::string_view line, Duration patience, std::function<void(Result<std::string>)> done);

private:
    Jobs& jobs_;
    std::list<std::unique_ptr<Job>> running_;
};

}  // namespace clusterd
