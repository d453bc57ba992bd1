// Block devices that are not usable on this node yet, for the drivers of disks and filesystems.
#pragma once

#include <sys/stat.h>
#include <cerrno>
#include <string>

namespace clusterd {

// An iSCSI session, a multipath map or an LVM volume may appear only some time after the boot. Empty if the path exists.
inline std::string missing_device_obstacle(std::string const& path) {
    struct stat ignored{};
    if (stat(path.c_str(), &ignored) == 0 || errno != ENOENT) return {};
    return "device " + path +
           " does not exist on this node; check the device's cable, iSCSI session, multipath map or volume group";
}

// Whether open(2) failed because the device serves no data on this node. DRBD 8.4 refuses a secondary with EMEDIUMTYPE. DRBD 9
// also uses ENODATA (no up-to-date copy is reachable), EAGAIN (it is connecting) and ENOTRECOVERABLE (it was demoted by force).
// The kernel reports an exclusive holder, as EBUSY, before it asks the driver.
inline bool device_is_inactive(int error) {
    return error == EMEDIUMTYPE || error == ENODATA || error == EAGAIN || error == ENOTRECOVERABLE;
}

}  // namespace clusterd
