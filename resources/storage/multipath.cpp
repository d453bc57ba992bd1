// See multipath.hpp. By sysfs, as the kernel's Documentation/ABI/testing/sysfs-block and sysfs-block-dm have it.
#include "resources/storage/multipath.hpp"

#include "clusterd/platform/os/files.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <cstdlib>
#include <filesystem>

namespace clusterd {
namespace {

std::string first_line(std::filesystem::path const& file) {
    auto const text = os::read_file(file, 4096);
    return text ? text->substr(0, text->find('\n')) : std::string();
}

}  // namespace

std::vector<DiskPath> running_paths(std::string const& device) {
    std::vector<DiskPath> found;
    struct stat mapped {};
    if (stat(device.c_str(), &mapped) != 0) return found;
    std::filesystem::path const known = fmt::format("/sys/dev/block/{}:{}", major(mapped.st_rdev), minor(mapped.st_rdev));
    if (!first_line(known / "dm/uuid").starts_with("mpath-")) return found;
    std::error_code gone;
    for (std::filesystem::directory_iterator path(known / "slaves", gone), end; !gone && path != end; path.increment(gone))
        if (first_line(path->path() / "device/state") == "running")
            found.push_back({"/dev/" + path->path().filename().string(), std::strtoull(first_line(path->path() / "diskseq").c_str(), nullptr, 10)});
    return found;
}

}  // namespace clusterd
