// On the standby: everything that could keep a filesystem from being mounted. On the owner: its UUID, and who owns its files.
#include "clusterd/platform/os/directory_accounts.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/storage_rules.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/readiness_parts.hpp"
#include "resources/data/seal.hpp"
#include "resources/storage/block_reader.hpp"
#include "resources/storage/disk_identity.hpp"
#include "resources/storage/fstab.hpp"
#include "resources/storage/quota.hpp"
#include "resources/storage/rescan.hpp"
#include "resources/storage/stray_mount.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <grp.h>
#include <pwd.h>
#include <deque>
#include <set>

namespace clusterd {
namespace {

constexpr unsigned drbd_major = 147;
constexpr int most_sampled_files = 500;
constexpr int most_sampled_per_directory = 50;
constexpr std::size_t most_sampled_accounts = 15;

struct FileOwners {
    std::set<uid_t> users;
    std::set<gid_t> groups;

    void add(struct stat const& file) {
        if (file.st_uid != 0 && users.size() < most_sampled_accounts) users.insert(file.st_uid);
        if (file.st_gid != 0 && groups.size() < most_sampled_accounts) groups.insert(file.st_gid);
    }
};

// Samples the top of the tree, where a service's directories are. Only one directory is open at a time, and only briefly, because
// it keeps the filesystem from being unmounted.
FileOwners sample_file_owners(std::string const& point, struct stat const& root) {
    FileOwners owners;
    owners.add(root);
    int sampled = 0;
    for (std::deque<std::filesystem::path> pending{point}; !pending.empty() && sampled < most_sampled_files; pending.pop_front()) {
        std::error_code error;
        std::filesystem::directory_iterator it(pending.front(), error);
        for (int n = 0; !error && it != std::filesystem::directory_iterator() && n < most_sampled_per_directory;
             it.increment(error), ++n, ++sampled) {
            struct stat file{};
            if (lstat(it->path().c_str(), &file) != 0 || file.st_dev != root.st_dev) continue;
            if (it->path().filename() == "clusterd-data") continue;  // A <data> maps the IDs of its files.
            owners.add(file);
            if (S_ISDIR(file.st_mode)) pending.push_back(it->path());
        }
    }
    return owners;
}

void add_file_owners(FileOwners const& owners, Inspection& found) {
    std::vector<char> buffer(256U << 10);
    for (uid_t const uid : owners.users) {
        passwd entry{};
        passwd* known = nullptr;
        getpwuid_r(uid, &entry, buffer.data(), buffer.size(), &known);
        if (known != nullptr && !os::is_directory_id(false, uid))
            found.settings.push_back({Setting::user, entry.pw_name, std::to_string(uid)});
    }
    for (gid_t const gid : owners.groups) {
        group entry{};
        group* known = nullptr;
        getgrgid_r(gid, &entry, buffer.data(), buffer.size(), &known);
        if (known != nullptr && !os::is_directory_id(true, gid))
            found.settings.push_back({Setting::group, entry.gr_name, std::to_string(gid)});
    }
}

class FilesystemInspection {
public:
    FilesystemInspection(ResourceSpec const& resource, InspectionRequest const& request, Inspection& found)
        : attributes_(resource.attributes),
          request_(request),
          found_(found),
          device_(attributes_.text("device")),
          point_(plain_path(attributes_.text("mount"))),
          type_(attributes_.text("type")),
          is_block_device_(type_ != "bind" && !is_network_filesystem(type_) && stat(device_.c_str(), &node_) == 0 &&
                           S_ISBLK(node_.st_mode)) {}

    void on_owner() {
        struct stat root{};
        if (!is_block_device_ || stat(point_.c_str(), &root) != 0 || root.st_dev != node_.st_rdev) return;
        read_identity();
        add_file_owners(sample_file_owners(point_, root), found_);
    }

    void on_standby() {
        if (is_block_device_) check_device();
        check_quotas();
        check_mount_point();
        if (type_ != "bind") check_kernel();
        for (FstabEntry const& entry : read_fstab()) check_fstab(entry);
    }

private:
    void fail(std::string what, std::string todo) {
        found_.lacks.push_back({.message = std::move(what), .next = std::move(todo), .definite = true});
    }
    void lack(std::string what, std::string todo) { found_.lacks.push_back({.message = std::move(what), .next = std::move(todo)}); }

    std::optional<DiskIdentity> read_identity() {
        // This bypasses the page cache, which does not notice the other node's writes.
        auto const seen = BlockReader(device_).look(boot_now() + std::chrono::seconds(10));
        if (!seen.device || seen.device->first_bytes.size() < identity_bytes) return std::nullopt;
        first_bytes_ = seen.device->first_bytes;
        DiskIdentity const identity = identify_disk(first_bytes_);
        if (!identity.error.empty()) return std::nullopt;
        if (!identity.uuid.empty()) found_.settings.push_back({Setting::filesystem, device_, identity.uuid});
        return identity;
    }

    // It is not opened exclusively to find out whether it is in use, because that could make a takeover's mount fail.
    void check_device() {
        guard::DeviceNumber const number{major(node_.st_rdev), minor(node_.st_rdev)};
        std::error_code error;
        std::filesystem::path const sysfs =
            std::filesystem::canonical(fmt::format("/sys/dev/block/{}:{}", number.major, number.minor), error);
        if (auto const points = mount_points_of(number); !points.empty())
            lack(fmt::format("{} is mounted at {} on this node", device_, fmt::join(points, ", ")),
                 "unmount the device. If the device is a local disk, specify the shared disk instead, "
                 "with a link in /dev/disk/by-id");
        else if (!error && is_held(sysfs))
            lack(device_ + " is in use on this node: mounted in another namespace, or part of a multipath map, RAID or LVM",
                 "see lsblk " + device_);
        if (number.major == drbd_major) return;  // A reader on the secondary would keep DRBD 9 from promoting the peer.
        if (!error && read_inspected_file(sysfs / "ro") == "1\n" && !is_read_only())
            fail(device_ + " is read-only on this node",
                 "check how the storage exports the device; see blockdev --getro " + device_);
        if (type_ == "btrfs") return check_btrfs_signature();
        auto const identity = read_identity();
        if (identity && identity->kind != (type_ == "xfs" ? "xfs" : "ext"))
            fail(fmt::format("{} holds no {} filesystem", device_, type_),
                 "check the device's name and the type with blkid " + device_);
        else if (identity)
            check_size();
    }
    // The owner has enlarged the filesystem, and this node's kernel may not have noticed that the disk has grown.
    void check_size() {
        Instant const until = boot_now() + std::chrono::seconds(10);
        if (truncation_of(device_, until).empty()) return;
        rescan_disk_until(device_, until - std::chrono::seconds(2));
        if (std::string const cut = truncation_of(device_, until); !cut.empty()) fail(cut, truncation_advice);
    }
    void check_quotas() {
        QuotaPlan const plan = plan_quotas({type_, attributes_.text("options"), attributes_.text("quota"), first_bytes_});
        if (!plan.needs_kernel && !plan.adds_feature && plan.files.empty()) return;
        if (std::string const obstacle = obstacle_to_quotas(type_); !obstacle.empty())
            lack(obstacle, "install the kernel's modules, or reboot if the kernel was upgraded");
        if (!plan.files.empty() && find_program("quotaon").empty())
            lack("quotaon is missing, so the quotas on " + point_ + " would not be enforced", "install the package quota");
    }
    void check_btrfs_signature() {
        InspectionOutput const found = run_for_inspection({"blkid", "--probe", "--match-types", "btrfs", device_});
        if (found.exit_code == 2)  // blkid has found nothing of that type.
            fail(device_ + " holds no btrfs filesystem", "check the device's name and the type with blkid " + device_);
    }
    bool is_held(std::filesystem::path const& sysfs) const {
        std::error_code error;
        bool const stacked = !std::filesystem::is_empty(sysfs / "holders", error) && !error;
        return stacked || std::filesystem::exists(std::filesystem::path("/sys/fs") / type_ / sysfs.filename(), error);
    }
    bool is_read_only() const { return ("," + attributes_.text("options") + ",").find(",ro,") != std::string::npos; }

    void check_mount_point() {
        if (point_.find_first_of(" \t\\") != std::string::npos)
            return lack(fmt::format("the mount point \"{}\" contains a space or a backslash", point_), "choose another directory");
        if (comes_with_group(std::filesystem::path(point_).parent_path(), request_)) return;
        if (Seal const seal(point_); seal.top() == Seal::Top::seal || seal.top() == Seal::Top::scratch) {
            for (std::string const& kept : seal.kept_directories())
                found_.remarks.push_back({.message = fmt::format("the files that lay below {} are kept in {}", point_, kept),
                                          .next = "copy what you need to the filesystem, and delete the files there"});
            return;
        }
        struct stat point{};
        struct stat parent{};
        if (stat(point_.c_str(), &point) != 0)
            return fail(fmt::format("the mount point {} does not exist", point_), "mkdir -p " + point_);
        if (!S_ISDIR(point.st_mode))
            return fail(fmt::format("the mount point {} isn't a directory", point_),
                        "replace the file with a directory, as on the other node");
        std::error_code error;
        if (std::string const real = std::filesystem::canonical(point_, error); !error && real != point_)
            return lack(fmt::format("the mount point {} is reached through a symbolic link on this node", point_),
                        "replace the symbolic link with a directory, or use the real path: " + real);
        bool const is_mount = stat((point_ + "/..").c_str(), &parent) == 0 && parent.st_dev != point.st_dev;
        if (is_mount && !(is_block_device_ && point.st_dev == node_.st_rdev))
            lack("another filesystem is mounted at " + point_, "see findmnt " + point_);
    }

    // After a kernel upgrade, the running kernel's modules may be gone.
    void check_kernel() {
        if (read_inspected_file("/proc/filesystems").value_or("").find("\t" + type_ + "\n") != std::string::npos) return;
        if (run_for_inspection({"modprobe", "--dry-run", "fs-" + type_}).exit_code != 0)
            fail(fmt::format("the running kernel does not support {}, and has no module for this filesystem type", type_),
                 "install the kernel's modules, or reboot if the kernel was upgraded");
    }

    void check_fstab(FstabEntry const& entry) {
        struct stat other{};
        bool const same_device = (entry.device == device_ && type_ != "bind" && !is_network_filesystem(type_)) ||
                                 (is_block_device_ && stat(entry.device.c_str(), &other) == 0 && S_ISBLK(other.st_mode) &&
                                  other.st_rdev == node_.st_rdev);
        if (entry.at_boot && (same_device || entry.point == point_))
            lack(fmt::format("/etc/fstab mounts {} at {} at boot, outside the cluster", entry.device, entry.point),
                 "on both nodes, remove the filesystem's line from /etc/fstab, or add the option noauto");
    }

    Attributes attributes_;
    InspectionRequest const& request_;
    Inspection& found_;
    std::string device_, point_, type_, first_bytes_;
    struct stat node_{};
    bool is_block_device_;
};

}  // namespace

void inspect_filesystem(ResourceSpec const& resource, InspectionRequest const& request, Inspection& found) {
    FilesystemInspection inspection(resource, request, found);
    if (request.runs_here)
        inspection.on_owner();
    else
        inspection.on_standby();
}

}  // namespace clusterd
