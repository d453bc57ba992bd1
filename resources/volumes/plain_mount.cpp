// See plain_mount.hpp.
#include "resources/volumes/plain_mount.hpp"

#include "clusterd/platform/os/seal_mounts.hpp"
#include "clusterd/platform/os/secret_file.hpp"
#include "config/resource_types/storage_rules.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/tool_driver.hpp"
#include "resources/storage/fstab.hpp"
#include "resources/storage/missing_device.hpp"
#include "resources/storage/namespace_mounts.hpp"
#include "resources/volumes/mapped_devices.hpp"
#include "resources/volumes/mount_users.hpp"

#include <fmt/format.h>

#include <poll.h>
#include <memory>
#include <thread>

namespace clusterd {
namespace {

constexpr Duration mount_watch_interval = std::chrono::seconds(1), unchanged_table_interval = std::chrono::seconds(10);
constexpr Duration mount_users_grace = std::chrono::seconds(2);
constexpr Duration unmount_patience = std::chrono::seconds(30);
constexpr auto unmount_pause = std::chrono::milliseconds(50);

using MountTable = std::vector<os::MountEntry>;

bool has_mount_option(std::string const& options, std::string const& name) {
    return ("," + options + ",").find("," + name + ",") != std::string::npos;
}

os::MountEntry const* top_mount_at(MountTable const& mounts, std::string const& point) {
    os::MountEntry const* top = nullptr;
    for (os::MountEntry const& mount : mounts)
        if (mount.mount_point == point) top = &mount;
    return top == nullptr || os::is_seal(*top) || os::is_package_scratch(*top) ? nullptr : top;
}

// Whether `bind` shows the directory `source`.
bool is_bind_of(MountTable const& mounts, os::MountEntry const& bind, std::string const& source) {
    std::error_code error;
    std::string const directory = plain_path(std::filesystem::weakly_canonical(source, error));
    return !error && std::ranges::any_of(mounts, [&](os::MountEntry const& mount) {
        std::string const prefix = mount.mount_point == "/" ? "" : mount.mount_point;
        if (&mount == &bind || mount.device != bind.device || !(directory + "/").starts_with(prefix + "/")) return false;
        return plain_path(mount.root + "/./" + directory.substr(prefix.size())) == bind.root;
    });
}

class PlainMount final : public ToolDriver {
public:
    PlainMount(ResourceSpec const& spec, DriverContext context)
        : ToolDriver(spec, std::move(context),
                     fmt::format("{} {} ({} at {})", spec.type, spec.name, Attributes(spec.attributes).text("device"),
                                 Attributes(spec.attributes).text("mount"))),
          source_(attributes().text("device")),
          point_(plain_path(attributes().text("mount"))),
          type_(attributes().text("type")),
          kind_(is_network_filesystem(type_) ? guard::ObjectKind::network_mount : guard::ObjectKind::mount) {}
    ~PlainMount() override { unwatch(); }

    DriverOutcome probe(Instant /*deadline*/) override {
        unwatch();
        auto const mount = own_mount();
        if (!mount) return unknown(mount.error());
        if (!*mount) return was_mounted() && device_is_in_use() ? failed(device_in_use()) : offline();
        auto const known = track(guard::ObjectAction::found, kind_, point_);
        return known ? watch() : unknown(known.error());
    }

    DriverOutcome start(Instant deadline) override {
        unwatch();
        auto const mount = own_mount();
        if (!mount) return failed(mount.error());
        if (std::string const problem = *mount ? "" : prepare_mount(); !problem.empty()) return failed(problem);
        if (auto const known = track(guard::ObjectAction::start, kind_, point_); !known) return failed(known.error());
        if (*mount) return watch();
        if (auto const mounted = run("start", mount_command(), deadline); !mounted) return failed(mounted.error());
        auto const after = own_mount();
        return after && *after ? watch() : failed("mount(8) succeeded, but nothing is mounted at " + point_);
    }

    DriverOutcome stop(Instant deadline) override { return unmount(deadline, mount_users_grace); }
    DriverOutcome kill(Instant deadline) override { return unmount(deadline, Duration{}); }

    std::string obstacle(Instant deadline) override {
        std::string const old_guard = ToolDriver::obstacle(deadline);
        return old_guard.empty() && type_ == "btrfs" && !was_mounted() ? missing_device_obstacle(source_) : old_guard;
    }

private:
    bool was_mounted() const {
        auto const status = track(guard::ObjectAction::query);
        return status && status->recorded;
    }

    // A start makes sure that the mount point is free before it tells the guard, so a recorded mount is the cluster's.
    Result<std::optional<os::MountEntry>> own_mount() const {
        auto const mounts = os::read_mount_table();
        if (!mounts) return mounts.failure();
        os::MountEntry const* const mount = top_mount_at(*mounts, point_);
        if (mount == nullptr || (!was_mounted() && !shows_source(*mounts, *mount))) return std::optional<os::MountEntry>();
        return std::optional(*mount);
    }

    bool shows_source(MountTable const& mounts, os::MountEntry const& mount) const {
        if (type_ == "bind") return is_bind_of(mounts, mount, source_);
        if (type_ != "btrfs") return plain_path(mount.source) == plain_path(source_);
        std::string const node = block_node_of(source_);
        return mount.type == type_ && !node.empty() && block_node_of(mount.source) == node && !is_system_directory(point_);
    }

    // Empty if the filesystem may be mounted.
    std::string prepare_mount() const {
        auto const mounts = os::read_mount_table();
        if (!mounts) return mounts.error();
        if (top_mount_at(*mounts, point_) != nullptr)
            return fmt::format("another filesystem is mounted at {0}; see `findmnt {0}`", point_);
        std::error_code error;
        std::string const real = std::filesystem::canonical(point_, error);
        if (error) return fmt::format("{}: {}; create the mount point", point_, error.message());
        if (real != point_) return "the mount point is reached through a symbolic link; use the real path " + real;
        if (std::string const credentials = attributes().text("credentials-file"); !credentials.empty())
            if (auto const readable = read_secret_file(credentials); !readable) return readable.error();
        if (type_ != "btrfs") return {};
        // This node's cache of the device may date from before the other node's writes.
        UniqueFd const device(open(source_.c_str(), O_RDONLY | O_EXCL | O_CLOEXEC));
        if (device && ioctl(device.get(), BLKFLSBUF, 0) == 0) return {};
        return errno == EBUSY ? device_in_use() : fmt::format("{}: {}", source_, std::strerror(errno));
    }

    // A forced unmount hits every mount that shares the connection, so a network mount gets its own.
    std::vector<std::string> mount_command() const {
        std::string options = attributes().text("options");
        auto const add = [&options](std::string const& option) { options += (options.empty() ? "" : ",") + option; };
        if (type_ == "bind") add("bind");
        if (is_network_filesystem(type_)) add(type_ == "cifs" ? "nosharesock" : "nosharecache");
        if (std::string const credentials = attributes().text("credentials-file"); !credentials.empty())
            add("credentials=" + credentials);
        std::vector<std::string> argv{"mount", "-t", type_ == "bind" ? "none" : type_};
        if (!options.empty()) argv.insert(argv.end(), {"-o", options});
        argv.insert(argv.end(), {"--", source_, point_});
        return argv;
    }

    bool device_is_in_use() const {
        if (type_ != "btrfs") return false;
        UniqueFd const device(open(source_.c_str(), O_RDONLY | O_EXCL | O_CLOEXEC | O_NONBLOCK));
        return !device && errno == EBUSY;
    }

    std::string device_in_use() const {
        return fmt::format("the device is in use on this node, at another mount point or in another namespace; see `lsblk {}`",
                           source_);
    }

    // Only the mount table is read, because a dead server would block any access to the filesystem. The kernel signals
    // each change of the mounts, but not that a parent was renamed or that an error has made a filesystem read-only.
    DriverOutcome watch() {
        auto const table = std::make_shared<UniqueFd>(open("/proc/self/mountinfo", O_RDONLY | O_CLOEXEC));
        return online(mount_watch_interval, [this, table, read_again = long_ago](OneShot&) mutable {
            pollfd change{table->get(), POLLPRI, 0};
            bool const is_unchanged = *table && ::poll(&change, 1, 0) == 0;
            if (is_unchanged && type_ != "btrfs" && boot_now() < read_again) return still_online();
            auto const mounts = os::read_mount_table();
            read_again = mounts ? boot_now() + unchanged_table_interval : long_ago;
            if (!mounts) return unknown(mounts.error());
            os::MountEntry const* const mount = top_mount_at(*mounts, point_);
            if (mount == nullptr) return failed("the filesystem was unmounted outside the cluster");
            if (type_ == "btrfs" && has_mount_option(mount->filesystem_options, "ro") &&
                !has_mount_option(attributes().text("options"), "ro"))
                return failed("the filesystem has become read-only, probably after an I/O error; see `dmesg`");
            return still_online();
        });
    }

    DriverOutcome unmount(Instant deadline, Duration grace) {
        unwatch();
        kill_leftover_tools();
        Instant const began = boot_now();
        Instant const until = std::min(began + unmount_patience, deadline - mount_users_grace);
        std::optional<dev_t> unmounted;
        std::string ended;
        for (std::string error;; std::this_thread::sleep_for(unmount_pause)) {
            auto const mount = own_mount();
            if (!mount) return unknown(mount.error());
            if (!*mount) break;
            if (!error.empty() && boot_now() > until) return failed(error);
            unmounted = (*mount)->device;
            // These options keep umount(8) from examining the mount point, which would wait for a dead server.
            std::vector<std::string> argv{"umount", "--recursive", "--no-canonicalize", "--internal-only", "--", point_};
            if (grace == Duration{} && kind_ == guard::ObjectKind::network_mount) argv.insert(argv.begin() + 1, "--force");
            auto const done = run("stop", argv, deadline);
            error = done ? "more mounts are stacked on the mount point" : done.error();
            if (done) continue;
            int const signal = boot_now() < began + grace ? SIGTERM : SIGKILL;
            std::string const users = type_ == "bind" ? free_bind_mount(point_, signal) : signal_mount_users(point_, signal);
            if (!users.empty()) error += "; the filesystem is in use by " + users;
            if (ended.empty()) ended = users;
        }
        DriverOutcome outcome = confirm_unmounted(unmounted, until);
        if (outcome.state == ResourceState::offline && !ended.empty())
            outcome.message = fmt::format("these programs still used {}, and were ended: {}", point_, ended);
        return outcome;
    }

    // `unmounted` is the device number of the mount that this stop has removed.
    DriverOutcome confirm_unmounted(std::optional<dev_t> unmounted, Instant until) const {
        // A bind mount shares its device number with its source, which must stay mounted.
        if (unmounted && type_ != "bind") detach_in_other_namespaces({major(*unmounted), minor(*unmounted)}, [] { return true; });
        for (bool const must_be_free = unmounted || was_mounted(); must_be_free && device_is_in_use();) {
            if (boot_now() > until) return failed(device_in_use());
            if (unmounted) signal_listeners(*unmounted, SIGKILL);
            std::this_thread::sleep_for(unmount_pause);
        }
        return offline();
    }

    std::string const source_;
    std::string const point_;
    std::string const type_;
    guard::ObjectKind const kind_;
};

}  // namespace

DriverPtr make_plain_mount_driver(ResourceSpec const& resource, DriverContext context) {
    return std::make_unique<PlainMount>(resource, std::move(context));
}

void check_mount_source(ReadinessCheck& check) {
    std::string const type = check.attribute("type");
    std::string const source = check.attribute("device");
    if (type == "cifs")
        check.require_program("mount.cifs", "cifs-utils");
    else if (is_network_filesystem(type))
        check.require_program("mount.nfs", "nfs-common");
    else if (type == "bind" && !comes_with_group(source, check.request) && !check.request.provided)
        check.require_directory(source, "the source directory");
}

}  // namespace clusterd
