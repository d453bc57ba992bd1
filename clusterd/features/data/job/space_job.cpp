#include "clusterd/features/data/job/jobs.hpp"
#include "clusterd/features/data/model/messages/space.hpp"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <filesystem>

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

}  // namespace

void run_space_job(JobChannel& channel) {
    auto const asked = parse_space(channel.receive());
    if (!asked) return;
    std::vector<FilesystemSpace> measured;
    for (FilesystemSpace each : *asked) {
        if (each.resource.empty())
            each.path = nearest_existing(each.path);
        else if (!is_mounted_filesystem(each.path))
            continue;
        struct statvfs space{};
        if (::statvfs(each.path.c_str(), &space) != 0 || space.f_blocks == 0 || (space.f_flag & ST_RDONLY) != 0) continue;
        each.total_bytes = static_cast<std::int64_t>(space.f_blocks * space.f_frsize);
        each.free_bytes = static_cast<std::int64_t>(space.f_bavail * space.f_frsize);
        each.total_inodes = static_cast<std::int64_t>(space.f_files);
        each.free_inodes = static_cast<std::int64_t>(space.f_favail);
        measured.push_back(std::move(each));
    }
    channel.send(space_json(measured));
}

}  // namespace clusterd
