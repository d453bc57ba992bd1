// A cheap test of whether a survey is out of date. The stamp of several paths is the sum of their stamps.
#pragma once

#include "clusterd/platform/os/files.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <cstdint>
#include <string>

namespace clusterd::machine {

// It changes when the file changes, appears or disappears. The call blocks.
inline std::uint32_t stamp_of(std::string const& path) {
    std::string state;
    if (struct stat status{}; path.starts_with("/proc/")) {
        UniqueFd const file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
        if (auto const text = os::read_up_to(file.get(), 16U << 10U)) state = *text;
    } else if (::stat(path.c_str(), &status) == 0 || ::lstat(path.c_str(), &status) == 0) {
        state = std::to_string(status.st_ino) + " " + std::to_string(status.st_size) + " " + std::to_string(status.st_ctim.tv_sec) +
                " " + std::to_string(status.st_ctim.tv_nsec);
    }
    return static_cast<std::uint32_t>(std::hash<std::string>()(path + state));
}

}  // namespace clusterd::machine
