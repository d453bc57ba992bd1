// Finds the files that processes can write to without inotify noticing: through a shared mapping, or by asynchronous I/O.
#pragma once

#include <sys/types.h>
#include <functional>
#include <set>
#include <vector>

namespace clusterd::copying {

struct OpenWriters {
    std::set<ino_t> mapped = {};  // Their time stamps prove nothing.
    std::set<ino_t> open = {};
    std::set<pid_t> processes = {};
};

OpenWriters find_open_writers(std::set<pid_t> const& processes, std::set<dev_t> const& devices,
                              std::function<bool(ino_t)> const& is_copied);

// The numbers that name the entries of a directory, such as /proc.
std::set<pid_t> numbered_entries(char const* directory);

}  // namespace clusterd::copying
