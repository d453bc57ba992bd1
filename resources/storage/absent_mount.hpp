// A directory that is missing or has the wrong owner is often just the bare mount point of a disk.
#pragma once

#include "resources/storage/fstab.hpp"

#include <fcntl.h>
#include <sys/stat.h>

namespace clusterd {

// The mount point in /etc/fstab, at or above the path, on which nothing is mounted. It is empty if there is none.
inline std::string absent_mount_for(std::string const& path) {
    for (FstabEntry const& entry : read_fstab()) {
        struct statx status{};
        if (entry.point.starts_with('/') && lies_within(plain_path(path), entry.point) &&
            ::statx(AT_FDCWD, entry.point.c_str(), AT_NO_AUTOMOUNT, 0, &status) == 0 &&
            (status.stx_attributes_mask & ~status.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0)
            return entry.point;
    }
    return {};
}

}  // namespace clusterd
