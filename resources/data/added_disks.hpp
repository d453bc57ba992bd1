// A filesystem that an administrator has mounted on or below a data path after its adoption. What is written there stays on one
// node, and the cluster's mount hides it after the next start. All failures throw runtime_error.
//
// Invariant: adopting such a disk deletes nothing. The disk is only read, and the files that it replaces are set aside.
#pragma once

#include "clusterd/wire/actions/data.hpp"

namespace clusterd {

// The disks that are mounted there, or that /etc/fstab would mount there at the next boot. It touches no such path.
std::vector<procedures::AddedDisk> disks_added_to(std::string const& path);

// If the programs see the disk, its files replace those below it. It then gets a mount point elsewhere, which is returned.
// The data's users must have stopped. It completes a call that was interrupted.
procedures::AdoptDisk::Reply adopt_added_disk(procedures::AdoptDisk const& action);

}  // namespace clusterd
