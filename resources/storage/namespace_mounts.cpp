#include "resources/storage/namespace_mounts.hpp"

#include "clusterd/platform/os/mount_table.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <csignal>
#include <set>
#include <thread>

namespace clusterd {
namespace {

// The newest mount comes first, because it may lie on an older one. A process that has exited has no mounts.
std::vector<std::string> mount_points_seen_by(int pid, guard::DeviceNumber device, std::string const& root) {
    std::vector<std::string> points;
    auto const mounts = os::read_mount_table_of(pid);
    if (!mounts) return points;
    for (os::MountEntry const& mount : *mounts)
        if (mount.device == makedev(device.major, device.minor) && (root.empty() || (mount.root + "/").starts_with(root + "/")))
            points.insert(points.begin(), mount.mount_point);
    return points;
}

// Entering a namespace changes the root directory of the calling thread, so this needs a thread that then exits.
bool detach_as_seen_by(int pid, std::vector<std::string> const& points, guard::DeviceNumber device,
                       std::function<bool()> const& wanted) {
    UniqueFd const space(open(fmt::format("/proc/{}/ns/mnt", pid).c_str(), O_RDONLY | O_CLOEXEC));
    UniqueFd const root(open(fmt::format("/proc/{}/root", pid).c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    if (!space || !root || unshare(CLONE_FS) != 0 || setns(space.get(), CLONE_NEWNS) != 0) return false;
    if (fchdir(root.get()) != 0 || chroot(".") != 0) return false;
    bool detached = false;
    for (std::string const& point : points) {
        // The descriptor pins what was checked, so that another filesystem at the same path is never detached.
        UniqueFd const mount(open(point.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
        struct stat found{};
        if (!mount || fstat(mount.get(), &found) != 0 || found.st_dev != makedev(device.major, device.minor)) continue;
        // Without MS_PRIVATE, the unmount of a shared mount below this one, such as a chroot's /dev, would spread to the host.
        if (!wanted() || fchdir(mount.get()) != 0 || ::mount(nullptr, ".", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0) continue;
        detached = umount2(".", MNT_DETACH) == 0 || detached;
    }
    return chdir("/") == 0 && detached;
}

}  // namespace

std::vector<int> detach_in_other_namespaces(guard::DeviceNumber device, std::function<bool()> const& wanted,
                                            std::string const& root) {
    auto const namespace_of = [](std::string const& process) {
        struct stat found{};
        return stat(fmt::format("/proc/{}/ns/mnt", process).c_str(), &found) == 0 ? found.st_ino : 0;
    };
    std::set<ino_t> visited{0, namespace_of("self")};
    std::vector<int> affected;
    guard::for_each_process([&](int pid) {
        if (!visited.insert(namespace_of(std::to_string(pid))).second) return;
        auto const points = mount_points_seen_by(pid, device, root);
        if (points.empty()) return;
        std::thread([&] {
            if (detach_as_seen_by(pid, points, device, wanted)) affected.push_back(pid);
        }).join();
    });
    return affected;
}

bool signal_users_in_other_namespaces(guard::DeviceNumber device, std::string const& root, int signal) {
    bool found = false;
    guard::for_each_process([&](int pid) {
        if (guard::detail::has_our_mounts(pid)) return;
        for (std::string const& point : mount_points_seen_by(pid, device, root))
            if (guard::detail::any_link(pid,
                                        [&point](char const* link) { return guard::detail::leads_below(link, point.c_str()); }))
                found = kill(pid, signal) == 0 || found;
    });
    return found;
}

}  // namespace clusterd
