// See mount_watch.hpp.
#include "resources/storage/mount_watch.hpp"

#include "config/file_sets.hpp"
#include "resources/storage/freeze_order.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cerrno>

namespace clusterd {
namespace {

// A filesystem that turns itself read-only after an error is no change of the mount's own: nobody is woken for it.
constexpr int look_every_ms = 2000;
constexpr int glances_per_look = 10;

}  // namespace

std::optional<os::MountEntry> mount_that_hides(guard::DeviceNumber device, std::string const& point) {
    dev_t const own = makedev(device.major, device.minor);
    struct stat st {};
    if (stat(point.c_str(), &st) == 0 ? st.st_dev == own : errno != ENOENT) return std::nullopt;
    auto const mounts = os::read_mount_table();
    if (!mounts) return std::nullopt;
    std::optional<os::MountEntry> cover;
    bool is_later = false;
    for (os::MountEntry const& each : *mounts) {
        if (is_later && each.mount_point != "/" && lies_within(point, each.mount_point)) cover = each;
        is_later = is_later || (each.device == own && each.mount_point == point);
    }
    return cover;
}

MountWatch::MountWatch(guard::DeviceNumber device, std::string point, bool read_only, std::function<void(std::string)> lost, std::function<void()> glance)
    : device_(device), point_(std::move(point)), read_only_(read_only), lost_(std::move(lost)), glance_(std::move(glance)) {
    wake_fd_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    thread_ = std::thread([this] { run(); });
}

MountWatch::~MountWatch() {
    std::uint64_t const one = 1;
    [[maybe_unused]] ssize_t const n = write(wake_fd_, &one, sizeof one);
    thread_.join();
    close(wake_fd_);
}

std::string MountWatch::wrong() const {
    bool there = false, turned_read_only = false;
    bool const known = guard::for_each_mount(device_, [&](char const* at, bool read_only) {
        if (point_ != at) return;
        there = true;
        turned_read_only = read_only && !read_only_;
    });
    if (!known) return {};
    if (!there) return "the filesystem was unmounted outside the cluster";
    if (auto const cover = mount_that_hides(device_, point_))
        return "the filesystem is hidden, because " + cover->source + " was mounted on " + cover->mount_point;
    struct stat st {};
    if (stat(point_.c_str(), &st) != 0 && errno == EIO) return "the filesystem was shut down after an I/O error; see `dmesg`";  // xfs stays writable by its options
    if (turned_read_only) return "the filesystem has become read-only, probably after an I/O error; see `dmesg`, and run fsck";
    return {};
}

void MountWatch::run() {
    int const mounts = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
    for (;;) {
        if (std::string const what = wrong(); !what.empty()) {
            lost_(what);
            break;
        }
        keep_freeze_order(point_, makedev(device_.major, device_.minor));
        pollfd fds[2] = {{wake_fd_, POLLIN, 0}, {mounts, POLLPRI, 0}};
        for (int n = 0; n < glances_per_look && poll(fds, 2, look_every_ms / glances_per_look) == 0; ++n)
            if (glance_) glance_();
        if (fds[0].revents) break;
    }
    if (mounts >= 0) close(mounts);
}

}  // namespace clusterd
