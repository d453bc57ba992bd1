// Whose disk is this? The UUID of what is on it, read from its first bytes: a filesystem ext2/3/4 or xfs, or a table of partitions
// (GPT). Called by the disk driver. Any bytes give a UUID or none.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace clusterd {

inline constexpr std::size_t identity_bytes = 32768;  // up to the end of the GPT of a disk with sectors of 4096 bytes

struct DiskIdentity {
    std::string kind;        // ext, xfs, GPT; empty: none that is known
    std::string uuid;        // as blkid prints it
    std::string error = {};  // Why the bytes could not be examined.
};
DiskIdentity identify_disk(std::string_view first_bytes);

// A field of 32 bits in the superblock of ext2, ext3 or ext4. It is 0 if the bytes have no such superblock.
std::uint32_t ext_superblock_field(std::string_view first_bytes, std::size_t offset);
// The size in bytes that the superblock states. It is 0 unless `type` is "xfs" or begins with "ext".
std::uint64_t filesystem_size(std::string_view type, std::string_view first_bytes);

}  // namespace clusterd
