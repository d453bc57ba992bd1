#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/job/jobs.hpp"
#include "clusterd/features/data/job/mirrors/backing_disk.hpp"
#include "clusterd/features/data/job/mirrors/drbd_file.hpp"
#include "clusterd/features/data/job/mirrors/half_growth.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/features/data/model/messages/growth.hpp"
#include "clusterd/features/data/model/volume_size.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/text/values.hpp"
#include "resources/storage/mirror_words.hpp"
#include "resources/storage/rescan.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

namespace clusterd::mirrors {
namespace {

std::int64_t bytes_of_disk(std::string const& device) {
    if (sysfs_of(device).empty()) throw std::runtime_error(device + " does not exist, or is not a disk");
    return bytes_of_device(device);
}

std::int64_t rescanned_bytes(std::string const& device) {
    value_or_throw(rescan_disk(device));
    return bytes_of_disk(device);
}

procedures::MirrorSizes measure_mirror(std::string const& name) {
    if (auto const wrong = check_name(name)) throw std::runtime_error("the mirror's name: " + wrong->message);
    MirrorState const state = read_mirror_state(value_or_throw(try_tool({"drbdsetup", "events2", "--now", "--statistics", name})));
    std::int64_t const usable = static_cast<std::int64_t>(state.size_kib) * 1024;
    if (!state.mirrored()) return {.usable = usable};
    if (std::filesystem::exists(disk_link(name))) return {rescanned_bytes(disk_link(name)), usable, true};
    std::string const output = value_or_throw(try_tool({"drbdadm", "sh-ll-dev", name}));
    std::vector<std::string_view> disks = split_lines(output);
    std::erase_if(disks, [](std::string_view line) { return !line.starts_with("/dev/"); });
    if (disks.size() != 1) throw std::runtime_error(fmt::format("the DRBD resource {} does not have exactly one volume", name));
    return {rescanned_bytes(std::string(disks[0])), usable, true};
}

// Otherwise resize2fs would change a filesystem that the other node may have mounted by now.
UniqueFd hold_mount(procedures::MountedFilesystem const& filesystem) {
    UniqueFd folder(::open(filesystem.mount.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    struct stat mounted{};
    struct stat device{};
    if (!folder || ::fstat(folder.get(), &mounted) != 0 || ::stat(filesystem.device.c_str(), &device) != 0 ||
        !filesystem.device.starts_with('/') || !filesystem.mount.starts_with('/') || mounted.st_dev != device.st_rdev)
        throw std::runtime_error(fmt::format("{} is not mounted on {}", filesystem.device, filesystem.mount));
    return folder;
}

procedures::FilesystemSizes measure_filesystem(procedures::MountedFilesystem const& filesystem) {
    struct statvfs space{};
    if (::fstatvfs(hold_mount(filesystem).get(), &space) != 0)
        throw std::runtime_error(fmt::format("cannot examine {}: {}", filesystem.mount, errno_text()));
    auto const percent = [](auto total, auto free) {
        return percent_used(static_cast<std::int64_t>(total), static_cast<std::int64_t>(free));
    };
    return {bytes_of_disk(filesystem.device), filesystem_bytes_on(filesystem.device, filesystem.type),
            static_cast<std::int64_t>(space.f_blocks * space.f_frsize), static_cast<std::int64_t>(space.f_bavail * space.f_frsize),
            std::max(percent(space.f_blocks, space.f_bavail), percent(space.f_files, space.f_favail))};
}

void grow_filesystem(procedures::MountedFilesystem const& filesystem) {
    UniqueFd const lock = lock_growth();
    UniqueFd const held = hold_mount(filesystem);
    if (filesystem.type == "xfs") return run_tool({"xfs_growfs", "-d", filesystem.mount});
    if (filesystem.mount.starts_with(mirror_mounts_directory))
        zero_old_metadata(filesystem.mount.substr(mirror_mounts_directory.size()), filesystem.device);
    run_tool({"resize2fs", filesystem.device});
}

}  // namespace

void offer_growth_actions(procedures::Performer& performer) {
    performer.offer<procedures::RescanDisk>([](auto const& action) {
        procedures::DiskSize const size{rescanned_bytes(action.device)};
        std::string const cut = action.must_hold_filesystem ? truncation_of(action.device, boot_now() + tool_timeout) : "";
        if (!cut.empty()) throw std::runtime_error(cut + "; " + truncation_advice);
        return size;
    });
    performer.offer<procedures::MeasureMirror>([](auto const& action) { return measure_mirror(action.mirror); });
    performer.offer<procedures::MeasureFilesystem>([](auto const& action) { return measure_filesystem(action.filesystem); });
    performer.offer<procedures::GrowFilesystem>([](auto const& action) { grow_filesystem(action.filesystem); });
}

}  // namespace clusterd::mirrors
