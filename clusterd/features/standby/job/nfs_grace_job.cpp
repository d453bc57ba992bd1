#include "clusterd/features/standby/job/jobs.hpp"
#include "config/nfs_server.hpp"
#include "resources/shares/ganesha_bus.hpp"

#include <fstream>
#include <functional>
#include <thread>

namespace clusterd {
namespace {

Result<bool> kernel_is_in_grace() {
    int threads = 0;
    char has_ended = 0;
    std::ifstream("/proc/fs/nfsd/v4_end_grace") >> has_ended;
    std::ifstream("/proc/fs/nfsd/threads") >> threads;
    if (threads == 0) return Error{"the server is not running"};
    return has_ended == 'N';
}

bool outlasts_grace(std::function<Result<bool>()> const& is_in_grace) {
    for (;; std::this_thread::sleep_for(std::chrono::milliseconds(50)))
        if (auto const answer = is_in_grace(); !answer || !*answer) return static_cast<bool>(answer);
}

bool ganesha_outlasts_grace() {
    auto const bus = GaneshaBus::connect(forever);
    return bus && outlasts_grace([&bus] { return (*bus)->is_in_grace(); });
}

}  // namespace

void run_nfs_grace_job(JobChannel& channel) {
    bool const has_ended = channel.receive() == kernel_nfs_unit ? outlasts_grace(kernel_is_in_grace) : ganesha_outlasts_grace();
    channel.send(has_ended ? "ended" : "stopped");
}

}  // namespace clusterd
