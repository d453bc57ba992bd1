// Copies of a mount in other mount namespaces. A container that is started while a filesystem is mounted often gets such a copy,
// and it keeps the device in use after the filesystem was unmounted on the host.
#pragma once

#include "clusterd/platform/os/mounts.hpp"

#include <functional>
#include <vector>

namespace clusterd {

// Detaches every mount of the device in the mount namespaces of other processes. Returns one process of each namespace that had
// one. The processes keep running. The call can hang if the device does. It detaches nothing more once `wanted` returns false,
// because the filesystem may have been mounted again by then.
std::vector<int> detach_in_other_namespaces(guard::DeviceNumber device, std::function<bool()> const& wanted);

}  // namespace clusterd
