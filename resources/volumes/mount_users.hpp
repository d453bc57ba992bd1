// Makes the processes that keep a mount busy let go of it.
#pragma once

#include <sys/types.h>
#include <string>

namespace clusterd {

// Sends the signal to each process that has a file open at or below the mount point, runs from there or has its working directory
// there. Only names are compared, so a dead server cannot block that. If there is none, the processes with a socket there get the
// signal. The result names the processes.
std::string signal_mount_users(std::string const& point, int signal);

// The same for a bind mount, where mapped files count too. If only sockets are left, it detaches the mount and ends no process.
std::string free_bind_mount(std::string const& point, int signal);

// Sends the signal to the processes whose sockets keep an unmounted filesystem in use.
void signal_listeners(dev_t filesystem, int signal);

}  // namespace clusterd
