// The buffers of the regular requests to the quorum disk. glibc's aligned_alloc() does not reuse a freed buffer of the same size,
// so a new buffer for each request would spread over hundreds of KiB of locked memory.
//
// A buffer belongs to the calling thread, and is valid until that thread calls the same function again.
#pragma once

#include "clusterd/adapters/quorum/disk_file.hpp"
#include "clusterd/wire/disk.hpp"

#include <algorithm>
#include <map>

namespace clusterd {

class ReusedBuffers {
public:
    // The buffer is filled with zeros.
    static BlockBuffer& for_reading(std::size_t bytes) {
        static thread_local ReusedBuffers buffers;
        return buffers.take(bytes);
    }

    // The content is padded with zeros to whole blocks.
    static BlockBuffer const& for_writing(std::string_view content) {
        static thread_local ReusedBuffers buffers;
        BlockBuffer& buffer = buffers.take(content.size());
        std::ranges::copy(content, buffer.data());
        return buffer;
    }

private:
    BlockBuffer& take(std::size_t bytes) {
        std::size_t const size = (bytes + disk_block - 1) / disk_block * disk_block;
        by_size_.erase(by_size_.upper_bound(disk_front_bytes), by_size_.end());  // Larger requests are rare.
        BlockBuffer& buffer = by_size_.try_emplace(size, size).first->second;
        std::fill_n(buffer.data(), size, '\0');
        return buffer;
    }

    std::map<std::size_t, BlockBuffer> by_size_;
};

}  // namespace clusterd
