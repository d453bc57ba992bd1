#include "clusterd/features/setup/command/importing/local_files.hpp"

#include "clusterd/platform/os/files.hpp"

#include <glob.h>
#include <sys/stat.h>
#include <algorithm>

namespace clusterd::tool {
namespace {

std::vector<std::string> matching_files(std::string const& pattern) {
    // Each pair of braces multiplies the number of patterns that glob() searches for.
    if (std::count(pattern.begin(), pattern.end(), '{') > 4) return {};
    std::vector<std::string> paths = os::glob_paths(pattern, GLOB_BRACE | GLOB_MARK);
    std::erase_if(paths, [](std::string const& path) { return path.ends_with('/'); });
    return paths;
}

std::optional<importing::FilePermissions> script_permissions(std::string path) {
    struct stat found{};
    if (stat(path.c_str(), &found) != 0) return std::nullopt;
    importing::FilePermissions permissions{(found.st_mode & 0111) != 0, true};
    for (; path.starts_with('/') && stat(path.c_str(), &found) == 0; path.erase(path.rfind('/'))) {
        bool const others_write = (found.st_mode & S_IWOTH) != 0 || ((found.st_mode & S_IWGRP) != 0 && found.st_gid != 0);
        if (found.st_uid != 0 || (others_write && (found.st_mode & S_ISVTX) == 0)) permissions.only_root_writes = false;
    }
    return permissions;
}

}  // namespace

importing::IncludedFiles local_files() {
    return {matching_files, [](std::string const& path) { return os::read_file(path, importing::max_input_bytes); },
            script_permissions};
}

}  // namespace clusterd::tool
