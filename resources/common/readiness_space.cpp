// Finds full and read-only filesystems, and immutable logs, to which a server will write.
#include "clusterd/platform/os/device_name.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/attributes.hpp"
#include "config/types.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/readiness_parts.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <set>

namespace clusterd {
namespace {

// Rotated logs are sometimes made immutable on purpose.
void report_immutable_logs(std::string const& directory, Inspection& found) {
    for (auto const& log : unit_files::entries_of_directory(directory)) {
        if (log.extension() != ".log" || log.stem().string().find_first_of("0123456789") != std::string::npos) continue;
        struct statx status{};
        if (statx(AT_FDCWD, log.c_str(), 0, 0, &status) == 0 && (status.stx_attributes & STATX_ATTR_IMMUTABLE) != 0)
            return found.lacks.push_back(
                {.message = log.string() + " is immutable", .next = "remove the attribute with chattr -i"});
    }
}

}  // namespace

void inspect_space(ResourceSpec const& resource, InspectionRequest const& request, Inspection& found) {
    constexpr std::uint64_t least_bytes = 256U << 10U;
    std::vector<std::string> directories;
    if (descriptor_of(resource).names_unit) {
        std::string const unit = Attributes(resource.attributes).text("unit");
        std::string const name = unit.substr(0, unit.find_first_of("@."));
        directories = {"/var/lib",           "/var/log",          "/tmp", "/var/log/" + name, "/var/lib/" + name,
                       "/var/cache/" + name, "/var/spool/" + name};
        if (!comes_with_group("/var/log/" + name, request)) report_immutable_logs("/var/log/" + name, found);
    }
    if (descriptor_of(resource).traits.replicated) directories = {Attributes(resource.attributes).text("data", "/var/lib")};
    std::set<dev_t> seen;
    for (std::string const& directory : directories) {
        struct stat status{};
        struct statvfs space{};
        if (comes_with_group(directory, request) || stat(directory.c_str(), &status) != 0) continue;
        if (statvfs(directory.c_str(), &space) != 0) continue;
        bool const read_only = (space.f_flag & ST_RDONLY) != 0;
        bool const no_inodes = space.f_files != 0 && space.f_favail == 0;
        bool const full = no_inodes || (space.f_blocks != 0 && space.f_bavail * space.f_frsize < least_bytes);
        if (!(read_only || full) || !seen.insert(status.st_dev).second) continue;
        if (read_only)
            found.lacks.push_back({.message = directory + " is on a read-only filesystem",
                                   .next = "see dmesg, and repair the filesystem",
                                   .fault = FaultKind::read_only,
                                   .device = os::device_name(status.st_dev)});
        else
            found.lacks.push_back(
                {.message = "the filesystem of " + directory + (no_inodes ? " is full (it has no free inodes)" : " is full"),
                 .next = fmt::format("free some space; see df -h {0} and df -i {0}", directory),
                 .fault = FaultKind::full,
                 .device = os::device_name(status.st_dev)});
    }
}

}  // namespace clusterd
