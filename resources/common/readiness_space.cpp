// Finds full and read-only filesystems to which a server will write.
#include "config/attributes.hpp"
#include "config/types.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/common/readiness_parts.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <set>

namespace clusterd {

void inspect_space(ResourceSpec const& resource, InspectionRequest const& request, Inspection& found) {
    constexpr std::uint64_t least_bytes = 256U << 10U;
    std::vector<std::string> directories;
    if (descriptor_of(resource).names_unit) directories = {"/var/lib", "/var/log", "/tmp"};
    if (descriptor_of(resource).traits.replicated) directories = {Attributes(resource.attributes).text("data", "/var/lib")};
    std::set<dev_t> seen;
    for (std::string const& directory : directories) {
        struct stat status{};
        struct statvfs space{};
        if (comes_with_group(directory, request) || stat(directory.c_str(), &status) != 0) continue;
        if (statvfs(directory.c_str(), &space) != 0) continue;
        bool const read_only = (space.f_flag & ST_RDONLY) != 0;
        bool const full =
            (space.f_blocks != 0 && space.f_bavail * space.f_frsize < least_bytes) || (space.f_files != 0 && space.f_favail == 0);
        if (!(read_only || full) || !seen.insert(status.st_dev).second) continue;
        if (read_only)
            found.lacks.push_back({directory + " is on a read-only filesystem", "see dmesg, and repair the filesystem"});
        else
            found.lacks.push_back({"the filesystem of " + directory + " is full",
                                   fmt::format("free some space; see df -h {0} and df -i {0}", directory)});
    }
}

}  // namespace clusterd
