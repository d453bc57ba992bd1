#include "clusterd/features/data/job/jobs.hpp"
#include "clusterd/features/data/job/mirrors/backing_disk.hpp"
#include "clusterd/features/data/model/messages/space.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "resources/storage/damage.hpp"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <thread>

namespace clusterd {
namespace {

bool is_mounted_filesystem(std::string const& path) {
    struct stat own{};
    struct stat parent{};
    return ::stat(path.c_str(), &own) == 0 && ::stat((path + "/..").c_str(), &parent) == 0 && own.st_dev != parent.st_dev;
}

// A standby has no folder for its copies until the first one arrives.
std::string nearest_existing(std::filesystem::path path) {
    std::error_code ignored;
    while (path.has_relative_path() && !std::filesystem::exists(path, ignored)) path = path.parent_path();
    return path;
}

// Returns false, and sets the sizes to zero, if it is not mounted for writing.
bool measure_space(FilesystemSpace& each) {
    if (each.resource.empty()) each.path = nearest_existing(each.path);
    struct statvfs space{};
    if ((!each.resource.empty() && !is_mounted_filesystem(each.path)) || ::statvfs(each.path.c_str(), &space) != 0 ||
        (space.f_flag & ST_RDONLY) != 0)
        space = {};
    each.total_bytes = static_cast<std::int64_t>(space.f_blocks * space.f_frsize);
    each.free_bytes = static_cast<std::int64_t>(space.f_bavail * space.f_frsize);
    each.total_inodes = static_cast<std::int64_t>(space.f_files);
    each.free_inodes = static_cast<std::int64_t>(space.f_favail);
    return each.total_bytes > 0;
}

// A restore could fill a small volume between two regular measurements.
void await_change_of_use(std::vector<FilesystemSpace> growing) {
    std::erase_if(growing, [](FilesystemSpace const& each) { return !each.grows; });
    auto const has_changed = [](FilesystemSpace const& before) {
        FilesystemSpace now = before;
        measure_space(now);
        return now.total_bytes != before.total_bytes || now.percent() / 5 > before.percent() / 5;
    };
    for (int look = 0; look < 20 && !growing.empty() && std::ranges::none_of(growing, has_changed); ++look)
        std::this_thread::sleep_for(std::chrono::milliseconds(500));
}

// The kernel shows a mounted filesystem's count without any I/O, except in a container. Only e2fsck resets it.
bool has_recorded_errors(FilesystemSpace const& each) {
    std::filesystem::path const disk = mirrors::sysfs_of(each.device);
    if (disk.empty()) return false;
    if (std::int64_t count = 0; std::ifstream("/sys/fs/ext4" / disk.filename() / "errors_count") >> count) return count > 0;
    return (each.is_held || is_mounted_filesystem(each.path)) &&
           superblock_has_errors(each.device, boot_now() + std::chrono::seconds(10));
}

}  // namespace

void run_space_job(JobChannel& channel) {
    auto const asked = parse_space(channel.receive());
    if (!asked) return;
    await_change_of_use(*asked);
    std::vector<FilesystemSpace> measured;
    for (FilesystemSpace each : *asked) {
        each.has_errors = has_recorded_errors(each);
        if (measure_space(each) || each.has_errors) measured.push_back(std::move(each));
    }
    channel.send(space_json(measured));
}

}  // namespace clusterd
