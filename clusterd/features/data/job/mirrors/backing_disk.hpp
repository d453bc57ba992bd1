// The local disk below a mirror. Every function throws std::runtime_error with a message for the user.
#pragma once

#include "clusterd/features/data/model/messages/mirror_step.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace clusterd::mirrors {

inline constexpr std::int64_t smallest_disk = 16 << 20;

// The device's folder in /sys. It is empty if the path is not a block device.
std::filesystem::path sysfs_of(std::string const& path);

// It is 0 if the path is not a block device.
std::int64_t bytes_of_device(std::string const& path);

// It refuses anything but a writable block device that nothing on this node uses.
MirrorDisk examine_disk(std::string const& path);

// The size of an ext3, ext4 or xfs filesystem, which may be mounted.
std::int64_t filesystem_bytes_on(std::string const& path, std::string const& type);

// Whether both are the same disk, or one is a partition of the other.
bool disks_overlap(std::string const& first, std::string const& second);

// The present path of the disk whose metadata has the record's id.
std::string find_disk(MirrorRecord const& record);

// The size at which the metadata of a mirror ends, if it has any. It is less than the size of the device if enlarge_half() has
// run, and DRBD has not moved its metadata yet. The device may be in use.
std::optional<std::int64_t> end_of_metadata(std::string const& device, MirrorRecord const& record);

// After `everything`, examine_disk() finds the disk blank.
void overwrite_disk(std::string const& path, MirrorOverwrite extent);

// The node ID in the metadata. A disk has none until DRBD 9 has attached it. The disk may be in use.
std::optional<std::uint8_t> node_id_on_disk(std::string const& path);

}  // namespace clusterd::mirrors
