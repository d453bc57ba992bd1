#include "clusterd/features/databases/job/adoption_job.hpp"

#include "clusterd/features/databases/machine/server_units.hpp"
#include "clusterd/features/databases/machine/steps.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/wire/adopted_server.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

namespace clusterd {
namespace {

void answer_about_servers(JobChannel& channel, std::string (*perform)(std::string const&), std::string const& refusal) {
    ::umask(022);
    std::string const request = channel.receive();
    // A daemon that a test or the demo has started must leave the machine's own servers alone.
    if (machine::text_of_file("/proc/self/cgroup").find("/clusterd.service") == std::string::npos) return channel.send(refusal);
    // The step of an interrupted command may still be running, and must end before its undo or its repetition begins.
    UniqueFd const lock(::open("/run/clusterd/servers.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    if (lock) ::flock(lock.get(), LOCK_EX);
    channel.send(perform(request));
}

}  // namespace

void run_adoption_job(JobChannel& channel) {
    answer_about_servers(channel, machine::perform_database_step, "{}");
}

void run_unit_job(JobChannel& channel) {
    answer_about_servers(channel, procedures::perform_unit_step,
                         adoption_json(UnitReply{.error = "clusterd does not run as clusterd.service"}));
}

}  // namespace clusterd
