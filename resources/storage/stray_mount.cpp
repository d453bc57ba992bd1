// See stray_mount.hpp.
#include "resources/storage/stray_mount.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "resources/storage/disk_identity.hpp"
#include "resources/storage/fstab.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <poll.h>
#include <sys/eventfd.h>
#include <algorithm>
#include <optional>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration stray_unmount_timeout = std::chrono::seconds(5);  // of one attempt by the thread; an action waits for its end
constexpr Duration policy_timeout = std::chrono::seconds(5);
constexpr auto policy_interval = std::chrono::milliseconds(50);
constexpr int stray_recheck_ms = 500;

std::string run_dir_of_daemon() {
    char const* const given = std::getenv("CLUSTERD_RUN_DIR");
    return given != nullptr ? given : "";
}

// A record that exists but cannot be read counts as a match, so that doubt never leads to a shutdown.
bool record_names_device(std::filesystem::path const& record, guard::DeviceNumber device) {
    std::ifstream file(record);
    if (!file) return errno != ENOENT;
    std::string const numbers = fmt::format(" {} {}", device.major, device.minor);
    for (std::string line; std::getline(file, line);)
        if (line.starts_with("mount ") && line.ends_with(numbers)) return true;
    return file.bad();
}

// The records are written by clusterd/programs/guard/owned.cpp, in the same form by every release. Another resource may name the
// same device by another path. A listing can miss a file that is being replaced, so the resource's own record is opened directly.
bool guard_has_record_of(std::string const& run_dir, std::string const& resource, guard::DeviceNumber device) {
    std::filesystem::path const records = std::filesystem::path(run_dir) / "owned";
    if (record_names_device(records / ("res-" + resource), device)) return true;
    std::error_code error;
    for (std::filesystem::directory_iterator it(records, error), end; !error && it != end; it.increment(error))
        if (record_names_device(it->path(), device)) return true;
    return static_cast<bool>(error);
}

std::string uuid_on_device(std::string const& path) {
    std::string bytes(identity_bytes, '\0');
    std::ifstream(path, std::ios::binary).read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
    return identify_disk(bytes).uuid;
}

std::optional<guard::DeviceNumber> block_device_number(std::string const& path) {
    struct stat node{};
    if (stat(path.c_str(), &node) != 0 || !S_ISBLK(node.st_mode)) return {};
    return guard::DeviceNumber{major(node.st_rdev), minor(node.st_rdev)};
}

bool fstab_lists_any(std::vector<std::string> const& points) {
    std::vector<FstabEntry> const fstab = read_fstab();
    return std::any_of(fstab.begin(), fstab.end(), [&](FstabEntry const& entry) {
        return std::find(points.begin(), points.end(), entry.point) != points.end();
    });
}

}  // namespace

std::vector<std::string> mount_points_of(guard::DeviceNumber device) {
    std::vector<std::string> points;
    auto const mounts = os::read_mount_table();
    if (!mounts) return points;
    for (os::MountEntry const& mount : *mounts)
        if (mount.device == makedev(device.major, device.minor)) points.push_back(mount.mount_point);
    return points;
}

StrayMount::StrayMount(Subject subject) : subject_(std::move(subject)), run_dir_(run_dir_of_daemon()) {}

StrayMount::~StrayMount() {
    unwatch();
}

StrayMount::Outcome StrayMount::clear(Instant deadline) {
    if (run_dir_.empty()) return {};
    for (Instant const until = std::min(deadline, boot_now() + policy_timeout);; std::this_thread::sleep_for(policy_interval)) {
        MountPolicy const policy = MountPolicy::read(run_dir_, subject_.resource);
        if (policy.action == MountPolicy::Action::adopt) {
            peer_may_have_written_ = is_shut_down_ = false;
            return {};
        }
        Outcome outcome = clear_once(policy, deadline);
        if (outcome.kind == Outcome::Kind::none || policy.action != MountPolicy::Action::wait || boot_now() >= until)
            return outcome;
    }
}

StrayMount::Outcome StrayMount::clear_once(MountPolicy const& policy, Instant deadline) {
    auto const device = block_device_number(subject_.device);
    // The guard's record is made before a mount and removed after the unmount, so the mount is looked for on both sides of it.
    bool const unrecorded = device && guard::is_mounted(*device) && !guard_has_record_of(run_dir_, subject_.resource, *device);
    std::vector<std::string> const points = unrecorded ? mount_points_of(*device) : std::vector<std::string>{};
    if (points.empty()) {
        peer_may_have_written_ = is_shut_down_ = false;
        last_report_.clear();
        return {};
    }
    std::string const where = fmt::format("{} is mounted at {} outside the cluster", subject_.device, fmt::join(points, ", "));
    if (policy.action == MountPolicy::Action::ignore) return {Outcome::Kind::harmless, where};
    if (policy.action == MountPolicy::Action::wait) return {Outcome::Kind::writable, where};
    peer_may_have_written_ = peer_may_have_written_ || policy.action == MountPolicy::Action::shut_down;
    Identity const identity = identify(points, policy.uuid);
    if (identity == Identity::ours) return remove(*device, points, peer_may_have_written_, deadline);
    return reported(
        {Outcome::Kind::harmless,
         where + (identity == Identity::foreign
                      ? ". The mounted filesystem is not the cluster's filesystem, so clusterd did not unmount "
                        "the device. Use a device name that means the same disk on both nodes, "
                        "such as a link in /dev/disk/by-id"
                      : ". clusterd did not unmount the device, because the device is not at the configured mount point, and "
                        "the other node has not confirmed that the device holds the cluster's filesystem. "
                        "If the device holds that filesystem, unmount the device manually")});
}

// A name such as /dev/sdb1 can mean a local disk on this node, so the name alone proves nothing.
StrayMount::Identity StrayMount::identify(std::vector<std::string> const& points, std::string const& uuid) const {
    if (std::any_of(points.begin(), points.end(), is_system_directory)) return Identity::foreign;
    std::string const found = uuid.empty() ? "" : uuid_on_device(subject_.device);
    if (!found.empty()) return found == uuid ? Identity::ours : Identity::foreign;
    return std::find(points.begin(), points.end(), plain_path(subject_.point)) != points.end() ? Identity::ours
                                                                                               : Identity::unproven;
}

StrayMount::Outcome StrayMount::remove(guard::DeviceNumber device, std::vector<std::string> const& points, bool shut_down,
                                       Instant deadline) {
    for (std::string const& point : points)
        is_shut_down_ = is_shut_down_ || (shut_down && guard::shut_down_filesystem(point.c_str(), device));
    DriverOutcome const unmounted = subject_.unmount(deadline);
    bool const gone = unmounted.state == ResourceState::offline;
    std::string text =
        fmt::format("{} was mounted at {} outside the cluster. The filesystem was ", subject_.device, fmt::join(points, ", "));
    if (gone)
        text += is_shut_down_ ? "shut down and unmounted" : "unmounted";
    else
        text += is_shut_down_ ? "shut down, but could not be unmounted" : "impossible to unmount";
    if (!unmounted.message.empty()) text += " (" + unmounted.message + ")";
    if (shut_down)
        text +=
            ". If the other node had the filesystem mounted too, the filesystem may be damaged: "
            "take the group offline and run fsck";
    text += fstab_lists_any(points) ? ". Remove the filesystem from /etc/fstab, or add the option noauto"
                                    : ". To mount the filesystem manually, first run 'clusterctl maintenance on', "
                                      "and then mount the filesystem on the node that owns the group";
    if (!gone) return reported({is_shut_down_ ? Outcome::Kind::harmless : Outcome::Kind::writable, text});
    reported({Outcome::Kind::none, text});
    peer_may_have_written_ = is_shut_down_ = false;
    last_report_.clear();
    return {};
}

StrayMount::Outcome StrayMount::reported(Outcome outcome) {
    if (std::exchange(last_report_, outcome.message) != outcome.message && subject_.report) subject_.report(outcome.message);
    return outcome;
}

std::optional<guard::DeviceNumber> StrayMount::device_at_point() const {
    auto const device = block_device_number(subject_.device);
    if (!device) return {};
    std::vector<std::string> const points = mount_points_of(*device);
    return std::find(points.begin(), points.end(), plain_path(subject_.point)) != points.end() ? device : std::nullopt;
}

void StrayMount::watch(bool offline) {
    if (run_dir_.empty()) return;
    std::lock_guard const lock(mutex_);
    watching_ = true;
    if (offline || !device_at_point()) start_thread(offline);
}

void StrayMount::note_failure() {
    std::lock_guard const lock(mutex_);
    if (!watching_ || device_at_point()) return;
    was_unmounted_ = true;
    start_thread(false);
}

// The caller holds mutex_.
void StrayMount::start_thread(bool offline) {
    if (wake_fd_ >= 0) return;
    if (thread_.joinable()) thread_.join();
    wake_fd_ = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (wake_fd_ >= 0) thread_ = std::thread([this, offline] { run(offline); });
}

void StrayMount::unwatch() {
    {
        std::lock_guard const lock(mutex_);
        watching_ = false;
        if (wake_fd_ >= 0) eventfd_write(wake_fd_, 1);
    }
    if (thread_.joinable()) thread_.join();
}

// True if the thread is to end, which it does while the cluster's mount is in place.
bool StrayMount::retire(bool has_own_mount) {
    std::lock_guard const lock(mutex_);
    if (watching_ && (!has_own_mount || was_unmounted_)) return false;
    close(std::exchange(wake_fd_, -1));
    return true;
}

// A mount that is tolerated now has to go when the policy changes, so it is checked again for as long as it exists.
// Only a new mount is adopted, so that one which has failed, for example by becoming read-only, is not reported online again.
void StrayMount::run(bool offline) {
    int const table = open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC);
    bool was_at_point = false;
    do {
        if (was_unmounted_.exchange(false)) was_at_point = false;
        auto const at_point = device_at_point();
        MountPolicy const policy = MountPolicy::read(run_dir_, subject_.resource);
        bool const tolerated = policy.action == MountPolicy::Action::adopt;
        if (tolerated && at_point && !was_at_point && identify({plain_path(subject_.point)}, policy.uuid) == Identity::ours) {
            was_at_point = subject_.adopt(*at_point);
            offline = offline && !was_at_point;
            if (was_at_point && retire(true)) break;
        } else {
            was_at_point = at_point.has_value();
        }
        bool const remains =
            offline && !tolerated && clear_once(policy, boot_now() + stray_unmount_timeout).kind != Outcome::Kind::none;
        if (offline && !tolerated && !remains) was_at_point = false;
        std::array<pollfd, 2> fds{{{wake_fd_, POLLIN, 0}, {table, POLLPRI, 0}}};
        poll(fds.data(), fds.size(), tolerated || remains || table < 0 ? stray_recheck_ms : -1);
    } while (!retire(false));
    if (table >= 0) close(table);
}

}  // namespace clusterd
