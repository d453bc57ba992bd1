// qemu-guest-agent freezes filesystems from the newest mount to the oldest. If the filesystem that holds a mirror's file has a
// newer bind mount, it is frozen first, and the freeze of the mirror's filesystem then waits for ever.
#pragma once

#include "clusterd/platform/os/mount_table.hpp"

namespace clusterd {

// Whether a disk that was mounted before the volume has been mounted again since the volume's newest mount. Pure.
bool would_freeze_too_late(std::vector<os::MountEntry> const& mounts, dev_t volume);

// Gives a group's volume a new mount if it needs one: its folder lost+found, on itself. Other filesystems are left alone.
void keep_freeze_order(std::string const& mount_point, dev_t volume);

}  // namespace clusterd
