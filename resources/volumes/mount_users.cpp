// See mount_users.hpp.
#include "resources/volumes/mount_users.hpp"

#include "clusterd/platform/os/mounts.hpp"

#include <fmt/format.h>

#include <fstream>

namespace clusterd {

std::string signal_mount_users(std::string const& point, int signal) {
    constexpr std::size_t longest_list = 200;
    std::string names;
    guard::for_each_process([&](int pid) {
        if (!guard::seems_to_hold(pid, point.c_str())) return;
        std::string program;
        std::getline(std::ifstream(fmt::format("/proc/{}/comm", pid)), program);
        // An agent host only runs a health check there, and serves other resources too.
        if (program != "cluster-agent") kill(pid, signal);
        if (names.size() < longest_list) names += fmt::format("{}{} ({})", names.empty() ? "" : ", ", program, pid);
    });
    return names;
}

}  // namespace clusterd
