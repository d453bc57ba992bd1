// Makes this node's kernel read the size of a disk again. It does not notice by itself that a SCSI disk has been enlarged.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/time.hpp"

#include <string>

namespace clusterd {

// It covers SCSI, NVMe and loop devices, and the multipath maps and partitions on them. A DRBD device is left alone. The call
// blocks for as long as the disk does.
Result<Done> rescan_disk(std::string const& device);

// The same, but a disk that hangs is left behind. The caller judges the size that the disk then has.
void rescan_disk_until(std::string const& device, Instant deadline);

// Empty unless the ext3, ext4 or xfs filesystem on the device is larger than the device is on this node.
std::string truncation_of(std::string const& device, Instant deadline);

// What to do about a truncation.
inline constexpr char const* truncation_advice =
    "the filesystem is not damaged, so do not check or repair it on this node. Make the disk's new size visible to this node, or "
    "reboot this node";

}  // namespace clusterd
