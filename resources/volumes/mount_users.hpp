// Makes the processes that keep a mount busy let go of it.
#pragma once

#include <string>

namespace clusterd {

// Sends the signal to each process in this mount namespace that has a file open at or below the mount point, runs from there or
// has its working directory there. Only names are compared, so a dead server cannot block the call. The result names the processes.
std::string signal_mount_users(std::string const& point, int signal);

}  // namespace clusterd
