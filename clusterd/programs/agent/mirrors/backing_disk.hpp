// The local disk below a mirror. Every function throws std::runtime_error with a message for the user.
#pragma once

#include "clusterd/wire/mirror_step.hpp"

#include <string>
#include <vector>

namespace clusterd::mirrors {

// It refuses anything but a writable block device that nothing on this node uses.
MirrorDisk examine_disk(std::string const& path);

// Whether both are the same disk, or one is a partition of the other.
bool disks_overlap(std::string const& first, std::string const& second);

// The present path of the disk whose metadata has the record's id.
std::string find_disk(MirrorRecord const& record);

// After `everything`, examine_disk() finds the disk blank.
void overwrite_disk(std::string const& path, MirrorOverwrite extent);

// The node ID in the metadata. A disk has none until DRBD 9 has attached it. The disk may be in use.
std::optional<std::uint8_t> node_id_on_disk(std::string const& path);

}  // namespace clusterd::mirrors
