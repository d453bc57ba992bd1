// What `add filesystem` must know about a disk and a mount point on this node. Every function throws std::runtime_error.
#pragma once

#include "clusterd/features/data/model/messages/shared_disks.hpp"

#include <sys/types.h>

namespace clusterd::disks {

procedures::SharedDisk examine_shared_disk(procedures::ExamineSharedDisk const& order);
bool examine_mount_point(std::string const& mount);

// It is 0 unless the path is a block device.
dev_t number_of_disk(std::string const& path);
// It is empty unless the disk has an ext3, ext4 or xfs filesystem.
std::string filesystem_uuid_on(std::string const& device);
// For example "bash (4711), less (4712)". It may be empty.
std::string users_of_mount(dev_t device, std::string const& mount);

}  // namespace clusterd::disks
