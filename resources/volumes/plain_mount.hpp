// The driver and the readiness check of the filesystems that cannot be shut down: btrfs, NFS, CIFS and bind mounts. These have no
// block device of their own in the mount table, so the driver and the guard know them by their mount point.
#pragma once

#include "resources/common/readiness_check.hpp"
#include "resources/driver.hpp"

namespace clusterd {

DriverPtr make_plain_mount_driver(ResourceSpec const& resource, DriverContext context);

// Checks the source and the mount helper on the standby node. The mount point and /etc/fstab are checked as for any filesystem.
void check_mount_source(ReadinessCheck& check);

}  // namespace clusterd
