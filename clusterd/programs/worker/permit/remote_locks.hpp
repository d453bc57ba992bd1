// Finds what frozen processes hold on other machines although they cannot run. All functions block.
#pragma once

#include "clusterd/platform/os/mount_table.hpp"

#include <sys/types.h>
#include <string>
#include <vector>

namespace clusterd {

// The mount point of a network filesystem on which the process has a lock, or an empty text. The kernel renews such locks itself.
std::string locked_network_mount(pid_t process, std::vector<os::MountEntry> const& mounts);

// The address of another machine to which the process has opened a TCP connection, or an empty text.
std::string connected_machine(pid_t process);

}  // namespace clusterd
