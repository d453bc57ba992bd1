// The steps of a walk through a tree that others may change meanwhile. Each starts from a descriptor, which may be opened with
// O_PATH, so a directory that is replaced with a symbolic link cannot lead the walk elsewhere.
#pragma once

#include "clusterd/platform/os/unique_fd.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <string>
#include <vector>

namespace clusterd::os {

// A path that leads to exactly the open file.
inline std::string path_of_descriptor(int fd) {
    return "/proc/self/fd/" + std::to_string(fd);
}

// Never follows a link. A new file has mode 0600.
inline UniqueFd open_in(int directory, std::string const& name, int flags) {
    return UniqueFd(::openat(directory, name.c_str(), flags | O_NOFOLLOW | O_CLOEXEC, 0600));
}

struct DirectoryListing {
    std::vector<std::string> names = {};  // They are not sorted, and lack "." and "..".
    bool is_complete = false;             // Otherwise, errno tells why.
};

inline DirectoryListing list_directory(int directory) {
    DirectoryListing listing;
    DIR* const stream = ::opendir(path_of_descriptor(directory).c_str());
    if (stream == nullptr) return listing;
    for (errno = 0; dirent const* const entry = ::readdir(stream); errno = 0)
        if (std::string_view const name = entry->d_name; name != "." && name != "..") listing.names.emplace_back(name);
    int const error = errno;
    ::closedir(stream);
    errno = error;
    listing.is_complete = error == 0;
    return listing;
}

}  // namespace clusterd::os
