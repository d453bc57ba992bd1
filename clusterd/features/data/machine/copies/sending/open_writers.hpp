// Finds the files that processes can write to without inotify noticing: through a shared mapping, or by asynchronous I/O.
#pragma once

#include "clusterd/core/model/time.hpp"

#include <sys/types.h>
#include <functional>
#include <set>
#include <utility>
#include <vector>

namespace clusterd::copying {

struct OpenWriters {
    std::set<ino_t> mapped = {};  // Their time stamps prove nothing.
    std::set<ino_t> open = {};
    std::set<pid_t> processes = {};
};

OpenWriters find_open_writers(std::set<pid_t> const& processes, std::set<dev_t> const& devices,
                              std::function<bool(ino_t)> const& is_copied);

// All files on the devices that any process could write to.
struct MachineWriters {
    Instant searched = long_ago;
    std::set<dev_t> devices = {};
    std::vector<std::pair<pid_t, ino_t>> files = {};
};

// One search serves all groups, as long as it began at `not_before` or later. It may cover further devices.
MachineWriters writers_of_machine(std::set<dev_t> const& devices, Instant not_before);

// The numbers that name the entries of a directory, such as /proc.
std::set<pid_t> numbered_entries(char const* directory);

}  // namespace clusterd::copying
