// Copies of a mount in other mount namespaces. A container that is started while a filesystem is mounted often gets such a copy,
// and it keeps the device in use after the filesystem was unmounted on the host.
#pragma once

#include "clusterd/platform/os/mounts.hpp"

#include <functional>
#include <string>
#include <vector>

namespace clusterd {

// Detaches every mount of the device in the mount namespaces of other processes. Returns one process of each namespace that had
// one. The processes keep running. The call can hang if the device does. It detaches nothing more once `wanted` returns false,
// because the filesystem may have been mounted again by then. With a `root`, only the bind mounts of that directory of the
// filesystem are detached.
std::vector<int> detach_in_other_namespaces(guard::DeviceNumber device, std::function<bool()> const& wanted,
                                            std::string const& root = {});

// Sends the signal to each process in another mount namespace that uses a bind mount of the directory `root` of the device.
// Returns whether there was one.
bool signal_users_in_other_namespaces(guard::DeviceNumber device, std::string const& root, int signal);

}  // namespace clusterd
