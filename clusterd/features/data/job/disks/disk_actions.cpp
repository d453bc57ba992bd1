#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/job/disks/disk_survey.hpp"
#include "clusterd/features/data/job/disks/disk_token.hpp"
#include "clusterd/features/data/job/jobs.hpp"
#include "clusterd/features/data/job/mirrors/backing_disk.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/data/seal.hpp"
#include "resources/storage/fstab.hpp"
#include "resources/storage/quota.hpp"
#include "resources/storage/reservation_device.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <thread>

namespace clusterd::disks {
namespace {

using mirrors::run_tool;
using mirrors::value_or_throw;

void set_mount_point(procedures::SetMountPoint const& action) {
    if (!action.exists) return static_cast<void>(::rmdir(action.mount.c_str()));
    std::filesystem::create_directories(action.mount);
    for (std::filesystem::path path = action.mount; path.has_relative_path(); path = path.parent_path())
        value_or_throw(os::sync_directory_of(path));
}

void set_fstab_line(procedures::SetFstabLine const& action) {
    constexpr std::string_view comment = "# Only clusterd mounts this: ";
    std::string const path = std::filesystem::canonical(fstab_path());
    std::string const before = value_or_throw(os::read_file(path, largest_inspected_text));
    std::string after;
    for (std::string_view const line : split_lines(before)) {
        std::string_view const entry = line.substr(action.is_active && line.starts_with(comment) ? comment.size() : 0);
        if (fstab_point_in(std::string(entry)) != action.mount)
            after += line;
        else
            after += fmt::format("{}{}", action.is_active ? "" : comment, entry);
        after += '\n';
    }
    if (after == before) return;
    auto const mode = static_cast<mode_t>(std::filesystem::status(path).permissions());
    value_or_throw(os::replace_file(path, after, {.mode = mode}));
    if (systemctl::is_available()) value_or_throw(systemctl::order({"daemon-reload"}, mirrors::tool_timeout));
}

bool is_mounted_as(procedures::DiskMount const& filesystem) {
    struct stat root{};
    return ::stat(filesystem.mount.c_str(), &root) == 0 && root.st_dev == number_of_disk(filesystem.device);
}

// A sandboxed service loses its copy of the mount a moment later, but a container may keep one.
bool becomes_unused(std::string const& device) {
    for (int round = 0; round < 50; ++round) {
        if (UniqueFd(::open(device.c_str(), O_RDONLY | O_EXCL | O_CLOEXEC))) return true;
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    return false;
}

void mount_again(procedures::DiskMount const& filesystem) {
    if (is_mounted_as(filesystem)) return;
    lift_seal_of_mount_point(filesystem.mount);
    run_tool({"mount", "-t", filesystem.type, "-o", filesystem.options.empty() ? "defaults" : filesystem.options, "--",
              filesystem.device, filesystem.mount});
    if (filesystem.options.find("quota") != std::string::npos) (void)mirrors::try_tool({"quotaon", filesystem.mount});
}

void unmount_unused(procedures::DiskMount const& filesystem) {
    if (is_mounted_as(filesystem) && !mirrors::try_tool({"umount", "--", filesystem.mount})) {
        std::string const users = users_of_mount(number_of_disk(filesystem.device), filesystem.mount);
        throw std::runtime_error(fmt::format("{} is in use by {}. Stop that for a moment, so that it can be unmounted",
                                             filesystem.mount, users.empty() ? "the kernel, such as its NFS server" : users));
    }
    if (!becomes_unused(filesystem.device))
        throw std::runtime_error(filesystem.device + " is still mounted in a container. Stop that container for a moment");
}

void format_blank_disk(procedures::FormatDisk const& action) {
    if (action.type != "ext4" && action.type != "xfs") throw std::runtime_error("only ext4 and xfs can be created");
    if (find_program("mkfs." + action.type).empty())
        throw std::runtime_error(fmt::format("mkfs.{} is missing. Install the package {}", action.type,
                                             action.type == "xfs" ? "xfsprogs" : "e2fsprogs"));
    if (!mirrors::examine_disk(action.device).contents.empty()) throw std::runtime_error(action.device + " is no longer blank");
    if (action.type == "xfs") return run_tool({"mkfs.xfs", "-q", "-m", "uuid=" + action.uuid, action.device});
    run_tool({"mkfs.ext4", "-q", "-U", action.uuid, action.device});
}

void set_disk_key(procedures::SetDiskKey const& action) {
    ReservationDevice const disk = value_or_throw(ReservationDevice::open(action.device));
    if (!action.is_registered) return static_cast<void>(disk.unregister(action.key));
    if (value_or_throw(disk.register_key(action.key)) != ReservationDevice::Answer::done)
        throw std::runtime_error(action.device + " refuses a reservation key");
}

bool has_disk_key(procedures::HasDiskKey const& action) {
    Reservations const state = value_or_throw(value_or_throw(ReservationDevice::open(action.device)).read());
    return std::ranges::count(state.keys, action.key) > 0;
}

}  // namespace

void offer_disk_actions(procedures::Performer& performer) {
    using namespace procedures;
    performer.offer<ExamineSharedDisk>(examine_shared_disk);
    performer.offer<ExamineMountPoint>([](auto const& action) { return examine_mount_point(action.mount); });
    performer.offer<SetMountPoint>(set_mount_point);
    performer.offer<SetFstabLine>(set_fstab_line);
    performer.offer<SetMounted>([](auto const& action) { (action.is_mounted ? mount_again : unmount_unused)(action.filesystem); });
    performer.offer<FormatDisk>(format_blank_disk);
    performer.offer<UnformatDisk>([](auto const& action) {
        if (!action.uuid.empty() && filesystem_uuid_on(action.device) == action.uuid)
            mirrors::overwrite_disk(action.device, MirrorOverwrite::everything);
    });
    performer.offer<WriteDiskToken>([](auto const& action) { return write_disk_token(action.filesystem); });
    performer.offer<HasDiskToken>([](auto const& action) { return has_disk_token(action.device, action.token); });
    performer.offer<SetDiskKey>(set_disk_key);
    performer.offer<HasDiskKey>(has_disk_key);
    performer.offer<RequireQuotas>([](auto const& action) {
        if (std::string const obstacle = obstacle_to_quotas(action.type); !obstacle.empty()) throw std::runtime_error(obstacle);
    });
}

}  // namespace clusterd::disks
