// Reads and writes the block that holds a shared disk's position. Both calls hang while the disk does.
#pragma once

#include "resources/storage/disk_position.hpp"

namespace clusterd {

// Writes and flushes a position above the disk's and the known one. If the disk's is the lower of those, the result has
// `went_back`, and with `refuses_older` it is the disk's unchanged position.
DiskPosition advance_disk_position(std::string const& device, std::string const& point, DiskPosition const& known,
                                   bool refuses_older);

// Reads the block at the offset of `wanted` from the device, which may be mounted on the other node.
DiskPosition read_disk_position(std::string const& device, DiskPosition const& wanted);

}  // namespace clusterd
