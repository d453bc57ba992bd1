#include "clusterd/features/data/job/disks/disk_survey.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/job/mirrors/backing_disk.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "clusterd/platform/os/mounts.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/storage/block_reader.hpp"
#include "resources/storage/disk_identity.hpp"
#include "resources/storage/fstab.hpp"
#include "resources/storage/rescan.hpp"
#include "resources/storage/reservation_device.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>
#include <sstream>

namespace clusterd::disks {
namespace {

using mirrors::value_or_throw;

BlockDevice first_blocks_of(std::string const& device) {
    auto seen = BlockReader(device).look(boot_now() + std::chrono::seconds(30));
    if (!seen.in_time) throw std::runtime_error(device + " does not respond. See 'dmesg'");
    return value_or_throw(std::move(seen.device));
}

// The names that the storage gives come first, and then those that are written on the disk.
procedures::Texts lasting_names_of(dev_t number) {
    std::set<std::string> links;
    for (char const* const folder : {"by-id", "by-partuuid", "by-uuid", "by-path"}) {
        std::error_code none;
        for (auto const& entry : std::filesystem::directory_iterator(std::filesystem::path("/dev/disk") / folder, none))
            if (number_of_disk(entry.path()) == number) links.insert(entry.path());
    }
    procedures::Texts names;
    for (std::string const start :
         {"by-id/dm-uuid-", "by-id/wwn-", "by-id/nvme-eui.", "by-id/nvme-uuid.", "by-id/", "by-partuuid/", "by-uuid/", "by-path/"})
        for (std::string const& link : links)
            if (link.starts_with("/dev/disk/" + start) && std::ranges::count(names, link) == 0) names.push_back(link);
    return names;
}

// Leaves out what only the boot reads, and what the kernel lists although nobody has asked for it.
std::string chosen_mount_options(std::string const& listed) {
    static std::set<std::string> const implied{"",      "defaults", "auto",         "noauto",    "nofail",       "_netdev",
                                               "user",  "users",    "nouser",       "rw",        "relatime",     "seclabel",
                                               "attr2", "inode64",  "data=ordered", "logbufs=8", "logbsize=32k", "noquota"};
    procedures::Texts options;
    std::istringstream words(listed);
    for (std::string word; std::getline(words, word, ',');)
        if (!implied.contains(word) && !word.starts_with("x-") && !word.starts_with("comment=") &&
            std::ranges::count(options, word) == 0)
            options.push_back(word);
    return fmt::format("{}", fmt::join(options, ","));
}

bool belongs_to_machine(std::string const& point) {
    return is_system_directory(point) || point.starts_with("/boot/") || point.starts_with("/var/lib/clusterd") ||
           !point.starts_with('/');
}

// Each check throws its objection.
class DiskSurvey {
public:
    DiskSurvey(procedures::ExamineSharedDisk const& order, procedures::SharedDisk& found)
        : order_(order),
          device_(order.device),
          found_(found),
          number_(number_of_disk(device_)),
          sysfs_(mirrors::sysfs_of(device_)) {}

    void run() {
        check_kind();
        check_other_users();
        read_mounts();
        read_fstab_lines();
        if (std::string const cut = truncation_of(device_, boot_now() + std::chrono::seconds(30)); !cut.empty())
            throw std::runtime_error(cut + ". Make the whole disk visible to this node");
        if (!found_.is_mounted) found_.contents = mirrors::examine_disk(device_).contents;
        read_reservations();
    }

private:
    std::string mapping() const { return read_inspected_file(sysfs_ / "dm/uuid").value_or(""); }

    void check_kind() const {
        std::string const name = sysfs_.filename();
        if (name.starts_with("drbd"))
            throw std::runtime_error(device_ + " is a DRBD device, and not a shared disk. See 'clusterctl add mirror --help'");
        if (name.starts_with("md")) throw std::runtime_error(device_ + " is a software RAID, which two nodes cannot share");
        if (name.starts_with("dm-") && mapping().find("mpath-") == std::string::npos)
            throw std::runtime_error(device_ +
                                     " is a volume that only one node may activate. Add an <lvm> or <luks> and the <filesystem> "
                                     "with 'clusterctl edit'");
    }

    void check_other_users() const {
        for (std::string const& reserved : order_.reserved)
            if (mirrors::disks_overlap(device_, reserved))
                throw std::runtime_error(
                    fmt::format("the cluster already uses {} as its quorum disk or for a resource. Choose another disk", reserved));
        std::error_code none;
        for (auto const& holder : std::filesystem::directory_iterator(sysfs_ / "holders", none))
            if (read_inspected_file(holder.path() / "dm/uuid").value_or("").starts_with("mpath-"))
                throw std::runtime_error(fmt::format("{} is one path of /dev/mapper/{}. Give that device instead", device_,
                                                     trim(read_inspected_file(holder.path() / "dm/name").value_or(""))));
    }

    [[noreturn]] void object_to_place(std::string const& fact, std::string const& point) const {
        if (belongs_to_machine(point))
            throw std::runtime_error(fmt::format("{} {}, so it belongs to the machine. Choose another disk", fact, point));
        throw std::runtime_error(fmt::format("{0} {1}. Give '--mount {1}', or remove that mount first", fact, point));
    }

    void read_mounts() {
        for (os::MountEntry const& mount : value_or_throw(os::read_mount_table())) {
            bool const is_here = mount.mount_point == order_.mount;
            if (mount.device == number_ && !is_here) object_to_place(device_ + " is mounted on", mount.mount_point);
            if (mount.mount_point.starts_with(order_.mount + "/") || (is_here && (mount.device != number_ || mount.root != "/")))
                throw std::runtime_error(
                    fmt::format("another filesystem ({}) is mounted on {}. Unmount it, or choose another --mount", mount.type,
                                mount.mount_point));
            if (!is_here) continue;
            found_.is_mounted = true;
            found_.contents = {mount.type};
            found_.options = chosen_mount_options(mount.mount_options + "," + mount.filesystem_options);
        }
    }

    void read_fstab_lines() {
        for (FstabEntry const& entry : read_fstab()) {
            dev_t const listed = number_of_disk(entry.device);
            bool const is_ours = listed == number_ || (!found_.uuid.empty() && entry.device == "/dev/disk/by-uuid/" + found_.uuid);
            if (is_ours && entry.point != order_.mount) object_to_place("/etc/fstab mounts " + device_ + " on", entry.point);
            if (entry.point != order_.mount) continue;
            if (!is_ours && (listed != 0 || !entry.device.starts_with("/dev/")))
                throw std::runtime_error(fmt::format("/etc/fstab mounts {} on {}. Remove that line, or choose another --mount",
                                                     entry.device, entry.point));
            found_.is_in_fstab = true;
            found_.options = chosen_mount_options(entry.options);
        }
    }

    void read_reservations() {
        auto const disk = ReservationDevice::open(device_);
        Result<Reservations> const state = disk ? disk->read() : Result<Reservations>(Error{disk.error()});
        if (state && state->holder != 0)
            throw std::runtime_error(fmt::format(
                "{0} is reserved with the key {1:#x}, so a machine may be using it. See 'sg_persist --read-reservation {0}'",
                device_, state->holder));
        if (std::filesystem::exists(sysfs_ / "partition") || mapping().starts_with("part"))
            found_.reservation_obstacle = "a partition cannot be reserved";
        else if (!state)
            found_.reservation_obstacle = "the disk does not support SCSI reservations";
    }

    procedures::ExamineSharedDisk const& order_;
    std::string const& device_;
    procedures::SharedDisk& found_;
    dev_t const number_;
    std::filesystem::path const sysfs_;
};

}  // namespace

dev_t number_of_disk(std::string const& path) {
    struct stat node{};
    return path.starts_with('/') && ::stat(path.c_str(), &node) == 0 && S_ISBLK(node.st_mode) ? node.st_rdev : 0;
}

std::string filesystem_uuid_on(std::string const& device) {
    DiskIdentity const identity = identify_disk(first_blocks_of(device).first_bytes);
    return identity.kind == "GPT" ? "" : identity.uuid;
}

std::string users_of_mount(dev_t device, std::string const& mount) {
    procedures::Texts users;
    guard::for_each_holder({major(device), minor(device)}, mount.c_str(), [&users](int pid) {
        if (users.size() < 6)
            users.push_back(fmt::format("{} ({})", trim(read_inspected_file(fmt::format("/proc/{}/comm", pid)).value_or("")), pid));
    });
    return fmt::format("{}", fmt::join(users, ", "));
}

procedures::SharedDisk examine_shared_disk(procedures::ExamineSharedDisk const& order) {
    dev_t const number = number_of_disk(order.device);
    if (number == 0) return {};
    rescan_disk_until(order.device, boot_now() + std::chrono::seconds(10));
    procedures::SharedDisk found{.bytes = static_cast<std::int64_t>(first_blocks_of(order.device).size),
                                 .names = lasting_names_of(number),
                                 .uuid = filesystem_uuid_on(order.device)};
    try {
        DiskSurvey(order, found).run();
    } catch (std::runtime_error const& objection) {
        found.objection = objection.what();
    }
    return found;
}

bool examine_mount_point(std::string const& mount) {
    if (belongs_to_machine(mount)) throw std::runtime_error(mount + " belongs to the machine. Choose another --mount");
    if (std::string const real = plain_path(std::filesystem::weakly_canonical(mount)); real != mount)
        throw std::runtime_error(fmt::format("{} leads through a symbolic link. Give '--mount {}'", mount, real));
    if (!std::filesystem::exists(mount)) return false;
    auto const mounts = value_or_throw(os::read_mount_table());
    if (auto const own = std::ranges::find(mounts, mount, &os::MountEntry::mount_point); own != mounts.end()) {
        std::string const users = users_of_mount(own->device, mount);
        if (users.empty()) return true;
        throw std::runtime_error(
            fmt::format("{} is in use by {}. Stop those programs for a moment, so that it can be unmounted", mount, users));
    }
    if (!std::filesystem::is_directory(mount) || !std::filesystem::is_empty(mount))
        throw std::runtime_error(mount +
                                 " is not an empty directory, and the filesystem would hide its contents. Rename it now, and copy "
                                 "the files afterwards");
    return true;
}

}  // namespace clusterd::disks
