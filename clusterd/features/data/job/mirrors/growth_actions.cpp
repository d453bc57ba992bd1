#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/job/jobs.hpp"
#include "clusterd/features/data/job/mirrors/backing_disk.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/features/data/model/messages/growth.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/text/values.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/storage/mirror_words.hpp"
#include "resources/storage/rescan.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

namespace clusterd::mirrors {
namespace {

std::string sysfs_text(std::filesystem::path const& path) {
    return std::string(trim(read_inspected_file(path).value_or("")));
}

std::filesystem::path existing_disk(std::string const& device) {
    std::filesystem::path disk = sysfs_of(device);
    if (disk.empty()) throw std::runtime_error(device + " does not exist, or is not a disk");
    return disk;
}

std::int64_t bytes_of_disk(std::string const& device) {
    return 512 * value_or_throw(parse_integer(sysfs_text(existing_disk(device) / "size")));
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
    return {bytes_of_disk(filesystem.device), filesystem_bytes_on(filesystem.device, filesystem.type),
            static_cast<std::int64_t>(space.f_blocks * space.f_frsize), static_cast<std::int64_t>(space.f_bavail * space.f_frsize)};
}

void grow_filesystem(procedures::MountedFilesystem const& filesystem) {
    UniqueFd const held = hold_mount(filesystem);
    if (filesystem.type == "xfs") return run_tool({"xfs_growfs", "-d", filesystem.mount});
    run_tool({"resize2fs", filesystem.device});
}

}  // namespace

void offer_growth_actions(procedures::Performer& performer) {
    performer.offer<procedures::RescanDisk>(
        [](auto const& action) { return procedures::DiskSize{rescanned_bytes(action.device)}; });
    performer.offer<procedures::MeasureMirror>([](auto const& action) { return measure_mirror(action.mirror); });
    performer.offer<procedures::MeasureFilesystem>([](auto const& action) { return measure_filesystem(action.filesystem); });
    performer.offer<procedures::GrowFilesystem>([](auto const& action) { grow_filesystem(action.filesystem); });
}

}  // namespace clusterd::mirrors
