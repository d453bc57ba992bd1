#include "resources/storage/namespace_mounts.hpp"

#include "clusterd/platform/os/unique_fd.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <fstream>
#include <set>
#include <sstream>
#include <thread>

namespace clusterd {
namespace {

// The kernel writes a space in a path as \040, and likewise for a tab, a newline and a backslash.
std::string unescaped_mount_point(std::string text) {
    for (std::size_t at = text.find('\\'); at != std::string::npos && at + 3 < text.size(); at = text.find('\\', at + 1))
        text.replace(at, 4, 1, static_cast<char>((text[at + 1] - '0') * 64 + (text[at + 2] - '0') * 8 + (text[at + 3] - '0')));
    return text;
}

// The newest mount comes first, because it may lie on an older one.
std::vector<std::string> mount_points_seen_by(int pid, guard::DeviceNumber device) {
    std::string const wanted = fmt::format("{}:{}", device.major, device.minor);
    std::vector<std::string> points;
    std::ifstream table(fmt::format("/proc/{}/mountinfo", pid));
    for (std::string line; std::getline(table, line);) {
        std::string id, parent, number, root, point;
        if (std::istringstream(line) >> id >> parent >> number >> root >> point && number == wanted)
            points.insert(points.begin(), unescaped_mount_point(point));
    }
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

std::vector<int> detach_in_other_namespaces(guard::DeviceNumber device, std::function<bool()> const& wanted) {
    auto const namespace_of = [](std::string const& process) {
        struct stat found{};
        return stat(fmt::format("/proc/{}/ns/mnt", process).c_str(), &found) == 0 ? found.st_ino : 0;
    };
    std::set<ino_t> visited{0, namespace_of("self")};
    std::vector<int> affected;
    guard::for_each_process([&](int pid) {
        if (!visited.insert(namespace_of(std::to_string(pid))).second) return;
        auto const points = mount_points_seen_by(pid, device);
        if (points.empty()) return;
        std::thread([&] {
            if (detach_as_seen_by(pid, points, device, wanted)) affected.push_back(pid);
        }).join();
    });
    return affected;
}

}  // namespace clusterd
