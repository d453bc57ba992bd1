// The mounts of a mount namespace, parsed by libmount.
//
// Only /proc/PID/mountinfo is read. No mount point or device is examined or resolved, so a dead device or server cannot block
// the caller. The guard cannot link libmount and uses mounts.hpp instead.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <sys/types.h>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::os {

struct MountEntry {
    dev_t device = 0;                // The st_dev of the mount's files.
    std::string mount_point;         // Escapes such as \040 are decoded.
    std::string type;                // Such as "ext4" or "nfs4".
    std::string mount_options;       // The options of this mount, such as "rw,noatime".
    std::string filesystem_options;  // The options of the filesystem, such as "rw,vers=4.2,hard".
    std::string source = {};         // Such as "/dev/sdb1" or "server:/export". It is "none" for /dev/root.
    std::string root = {};           // The directory of the filesystem that is mounted. It is "/" except in bind mounts.
};

// Other machines can use such a filesystem at the same time.
bool is_network_filesystem(std::string_view type);

// A long-lived process calls this as soon as it knows that it will need the table. Months later, the installed libmount may need
// a newer libc than the process has. After a failure, the next read of the table tries again.
void load_mount_library();

// The entries are in the kernel's order, with the newest last.
Result<std::vector<MountEntry>> read_mount_table();

// The same for the mounts that another process sees. The mount points are relative to the root directory of that process.
Result<std::vector<MountEntry>> read_mount_table_of(pid_t pid);

// Parses text in the format of /proc/self/mountinfo. Malformed lines are skipped.
Result<std::vector<MountEntry>> parse_mount_table(std::string_view mountinfo);

}  // namespace clusterd::os
