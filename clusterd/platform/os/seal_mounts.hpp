// Recognizes what is mounted on a sealed data path while the data is not (resources/data/seal.hpp).
#pragma once

#include "clusterd/platform/os/mount_table.hpp"

namespace clusterd::os {

inline bool is_seal(MountEntry const& mount) {
    return mount.type == "proc" && mount.root != "/";
}

// packaging/package-hook puts it in the place of the seal while the package manager runs.
inline bool is_package_scratch(MountEntry const& mount) {
    return mount.source == "clusterd-scratch";
}

}  // namespace clusterd::os
