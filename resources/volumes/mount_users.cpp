// See mount_users.hpp.
#include "resources/volumes/mount_users.hpp"

#include "clusterd/platform/os/bound_sockets.hpp"
#include "clusterd/platform/os/mount_table.hpp"

#include <fmt/format.h>

#include <fstream>
#include <vector>

namespace clusterd {
namespace {

std::vector<int> processes_that(bool (*uses)(int, char const*), std::string const& point) {
    std::vector<int> found;
    guard::for_each_process([&](int pid) {
        if (uses(pid, point.c_str())) found.push_back(pid);
    });
    return found;
}

std::vector<int> listeners_at(std::string const& point) {
    std::vector<int> found;
    guard::for_each_listener_at(point.c_str(), [&found](int pid) { found.push_back(pid); });
    return found;
}

std::string signal_and_name(std::vector<int> const& users, int signal) {
    constexpr std::size_t longest_list = 200;
    std::string names;
    for (int const pid : users) {
        std::string program;
        std::getline(std::ifstream(fmt::format("/proc/{}/comm", pid)), program);
        // An agent host only runs a health check there, and serves other resources too.
        if (program != "cluster-agent") kill(pid, signal);
        if (names.size() < longest_list) names += fmt::format("{}{} ({})", names.empty() ? "" : ", ", program, pid);
    }
    return names;
}

// The kernel refuses to make a mount read-only while a file is open for writing through it. That says nothing of mounts below it.
bool detach_read_only(std::string const& point) {
    auto const mounts = os::read_mount_table();
    auto const is_below = [&point](os::MountEntry const& each) { return each.mount_point.starts_with(point + "/"); };
    return mounts && std::ranges::none_of(*mounts, is_below) &&
           ::mount(nullptr, point.c_str(), nullptr, MS_REMOUNT | MS_BIND | MS_RDONLY, nullptr) == 0 &&
           ::umount2(point.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0;
}

}  // namespace

std::string signal_mount_users(std::string const& point, int signal) {
    auto const users = processes_that(guard::seems_to_hold, point);
    return signal_and_name(users.empty() ? listeners_at(point) : users, signal);
}

// Ending a listener may not help, because systemd starts it again at once, and it then binds the same socket.
std::string free_bind_mount(std::string const& point, int signal) {
    for (auto const uses : {guard::seems_to_hold, guard::maps_file_below})
        if (auto const users = processes_that(uses, point); !users.empty()) return signal_and_name(users, signal);
    auto const listeners = listeners_at(point);
    return listeners.empty() || detach_read_only(point) ? "" : signal_and_name(listeners, signal);
}

void signal_listeners(dev_t filesystem, int signal) {
    guard::for_each_listener_on({major(filesystem), minor(filesystem)}, [signal](int pid) { signal_and_name({pid}, signal); });
}

}  // namespace clusterd
