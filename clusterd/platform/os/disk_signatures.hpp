// Recognises filesystems, volumes and partition tables with libblkid.
//
// The caller reads the disk, because libblkid would read through the page cache, which does not see the other node's writes, and
// would wait forever for a disk that hangs.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::os {

// Everything outside the two parts is taken to be zero.
struct DiskExcerpt {
    std::uint64_t size = 0;
    std::string_view head;
    std::string_view tail = {};
    std::uint64_t tail_offset = 0;
};

// The values are those that blkid prints.
struct DiskSignature {
    std::string type;
    std::string usage;  // It is "partition table" for a partition table.
    std::string uuid;   // It may be empty.
};

// Each type is listed once, and partition tables come last.
Result<std::vector<DiskSignature>> find_signatures(DiskExcerpt const& disk);

}  // namespace clusterd::os
