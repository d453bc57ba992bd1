// The name by which findings tell the disks of one node apart.
#pragma once

#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <string>

namespace clusterd::os {

// It is empty for a filesystem without a block device of its own, such as btrfs or an overlay.
inline std::string device_name(dev_t device) {
    return major(device) == 0 ? "" : std::to_string(major(device)) + ":" + std::to_string(minor(device));
}

inline std::string device_name_of(std::string const& path) {
    struct stat status{};
    return ::stat(path.c_str(), &status) == 0 ? device_name(status.st_dev) : "";
}

}  // namespace clusterd::os
