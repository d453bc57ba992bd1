// Tells a damaged filesystem, which no node can mount, from a fault of this node's path to it.
#pragma once

#include "resources/storage/block_reader.hpp"
#include "resources/storage/disk_identity.hpp"

namespace clusterd {

// The kernel and `e2fsck -p` set this flag of ext3 and ext4, and only a complete check clears it.
inline bool superblock_has_errors(std::string const& device, Instant deadline) {
    constexpr std::size_t magic_and_state = 0x38;
    constexpr std::uint32_t error_flag = 2U << 16U;
    auto const seen = BlockReader(device).look(deadline);
    return seen.device && (ext_superblock_field(seen.device->first_bytes, magic_and_state) & error_flag) != 0;
}

}  // namespace clusterd
