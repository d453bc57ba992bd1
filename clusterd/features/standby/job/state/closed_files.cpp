#include "clusterd/features/standby/job/state/closed_files.hpp"

#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/features/protect/machine/trees.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "config/file_sets.hpp"
#include "config/profiles/profile.hpp"

#include <fcntl.h>
#include <sys/fanotify.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <filesystem>

namespace clusterd {
namespace {

constexpr int events_between_looks = 2000, most_dropped_places = 1000;
constexpr unsigned mark_ignore = 0x400;  // FAN_MARK_IGNORE, which Linux 6.0 has added.

bool is_watched_mount(os::MountEntry const& mount, std::set<dev_t> const& devices, std::vector<std::string> const& excluded) {
    using applications::Zone;
    Zone const zone = applications::zone_of(mount.mount_point);
    return devices.contains(mount.device) && mount.mount_options.starts_with("rw") && zone != Zone::machine && zone != Zone::log &&
           zone != Zone::cache && !matches_any({"nfs*", "cifs", "smb*", "ceph", "fuse*"}, mount.type) &&
           mount.root.find("/clusterd-data/") == std::string::npos &&
           std::ranges::none_of(excluded, [&mount](std::string const& each) { return lies_within(mount.mount_point, each); });
}

}  // namespace

ClosedFiles::ClosedFiles()
    : group_(::fanotify_init(FAN_CLASS_NOTIF | FAN_CLOEXEC | FAN_NONBLOCK, O_RDONLY | O_CLOEXEC | O_NONBLOCK)) {}

// A unit with ProtectSystem= or PrivateTmp= has its own mounts, and new ones after each start.
void ClosedFiles::watch(std::vector<std::string> const& processes, std::vector<std::string> const& excluded) {
    if (!works()) return;
    allowance_ = events_between_looks;
    std::set<dev_t> const devices = applications::boot_devices();
    std::set<std::string> namespaces;
    for (std::string const& process : processes) {
        std::error_code error;
        std::string const folder = "/proc/" + process;
        if (std::filesystem::read_symlink(folder + "/root", error) != "/" ||
            !namespaces.insert(std::filesystem::read_symlink(folder + "/ns/mnt", error)).second)
            continue;
        auto const mounts = os::read_mount_table_of(std::stoi(process));
        if (!mounts) continue;
        // A mark by path goes to the top mount of its point.
        std::map<std::string, os::MountEntry> top;
        for (os::MountEntry const& mount : *mounts) top[mount.mount_point] = mount;
        for (auto const& [point, mount] : top)
            if (std::string const path = (folder + "/root").append(point); is_watched_mount(mount, devices, excluded))
                ::fanotify_mark(fd(), FAN_MARK_ADD | FAN_MARK_MOUNT, FAN_CLOSE_WRITE, AT_FDCWD, path.c_str());
    }
}

void ClosedFiles::forget() {
    for (unsigned const kind : {0U, unsigned{FAN_MARK_MOUNT}}) ::fanotify_mark(fd(), FAN_MARK_FLUSH | kind, 0, AT_FDCWD, "/");
    dropped_ = 0;
}

void ClosedFiles::drop_events(Event const& event, int file, Interest interest) {
    if (interest == Interest::more) return;
    if (++dropped_ % most_dropped_places == 0) ::fanotify_mark(fd(), FAN_MARK_FLUSH, 0, AT_FDCWD, "/");
    std::string const directory = event.path.substr(0, event.path.rfind('/'));
    unsigned const flags = FAN_MARK_ADD | FAN_MARK_IGNORED_SURV_MODIFY;
    if (interest == Interest::none_in_directory &&
        ::fanotify_mark(fd(), flags | mark_ignore | FAN_MARK_DONT_FOLLOW, FAN_CLOSE_WRITE | FAN_EVENT_ON_CHILD, AT_FDCWD,
                        directory.c_str()) == 0)
        return;
    ::fanotify_mark(fd(), flags | FAN_MARK_IGNORED_MASK, FAN_CLOSE_WRITE, file, nullptr);
}

void ClosedFiles::take_events(std::function<Interest(Event const&)> const& take) {
    std::array<fanotify_event_metadata, 64> events{};
    ssize_t const bytes = ::read(fd(), events.data(), sizeof events);
    for (std::size_t index = 0; bytes > 0 && index < static_cast<std::size_t>(bytes) / sizeof events[0]; ++index) {
        UniqueFd const file(events.at(index).fd);
        if (--allowance_ == 0) ::fanotify_mark(fd(), FAN_MARK_FLUSH | FAN_MARK_MOUNT, 0, AT_FDCWD, "/");
        struct stat status{};
        if (allowance_ < 0 || !file || ::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_nlink == 0)
            continue;
        std::error_code error;
        Event const event{events.at(index).pid, status.st_uid, status.st_ino,
                          std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(file.get()), error)};
        if (!error) drop_events(event, file.get(), take(event));
    }
}

}  // namespace clusterd
