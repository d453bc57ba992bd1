#include "clusterd/adapters/copies/model/file_blocks.hpp"

#include "clusterd/adapters/files/disk/disk.hpp"
#include "clusterd/platform/os/lazy_library.hpp"
#include "config/resource_types/data_layout.hpp"

#include <fmt/format.h>
#include <xxhash.h>

#include <unistd.h>
#include <algorithm>

namespace clusterd::copying {
namespace {

CLUSTERD_LAZY_FUNCTION("libxxhash.so.0", XXH3_64bits_withSeed);

constexpr std::size_t piece_size = 32 * block_size;  // It fits into the processor's cache.

// The start of the first block at or after `offset` that may have data.
std::uint64_t next_data(int fd, std::uint64_t offset, std::uint64_t size) {
    off_t const found = ::lseek(fd, static_cast<off_t>(offset), SEEK_DATA);
    if (found < 0) return errno == ENXIO ? size : offset;
    return static_cast<std::uint64_t>(found) / block_size * block_size;
}

}  // namespace

std::uint64_t digest_of(std::string_view bytes, std::uint64_t seed) {
    if (!XXH3_64bits_withSeed.available())
        throw files::Failure("libxxhash.so.0 cannot be loaded. Install clusterd's package again");
    return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed) | 1U;
}

BlockReader::BlockReader(std::uint64_t seed, Proceed proceed)
    : seed_(seed),
      digest_of_zeros_(digest_of(std::string(block_size, '\0'), seed)),
      proceed_(std::move(proceed)),
      buffer_(piece_size, '\0') {}

void BlockReader::compare(int fd, std::uint64_t size, BlockDigests& digests, std::string const& shown,
                          std::function<void(Record&)> const& changed) {
    digests.resize(std::min<std::uint64_t>(digests.size(), (size + block_size - 1) / block_size));
    for (std::uint64_t offset = 0; offset < size; offset += piece_size) {
        proceed_();
        if (offset / block_size >= digests.size() && size > piece_size) offset = next_data(fd, offset, size);
        if (offset >= size) break;
        std::size_t const length = std::min<std::uint64_t>(piece_size, size - offset);
        ssize_t const count = ::pread(fd, buffer_.data(), length, static_cast<off_t>(offset));
        if (count < 0) files::fail_to("read", shown);
        // A file that has shrunk meanwhile is read again later.
        std::fill(buffer_.data() + count, buffer_.data() + (length + block_size - 1) / block_size * block_size, '\0');
        if (offset > 3 * most_copied_bytes && buffer_.find_first_not_of('\0') < length)
            throw Failure(fmt::format("{} is far larger than {} GiB; put it on a mirror", shown, most_copied_bytes >> 30U));
        compare_piece(offset, length, digests, changed);
    }
    while (!digests.empty() && digests.back() == 0) digests.pop_back();
}

void BlockReader::compare_piece(std::uint64_t offset, std::size_t length, BlockDigests& digests,
                                std::function<void(Record&)> const& changed) const {
    Record run;
    auto const end_run = [&] {
        if (run.size == 0) return;
        if (run.kind == RecordKind::write) run.bytes.assign(buffer_, run.offset - offset, run.size);
        changed(run);
        run = {};
    };
    for (std::size_t start = 0; start < length; start += block_size) {
        std::size_t const block = (offset + start) / block_size;
        std::uint64_t digest = digest_of({buffer_.data() + start, block_size}, seed_);
        if (digest == digest_of_zeros_) digest = 0;
        bool const is_equal = digest == (block < digests.size() ? digests[block] : 0);
        RecordKind const kind = digest == 0 ? RecordKind::zero : RecordKind::write;
        if (is_equal || kind != run.kind) end_run();
        if (is_equal) continue;
        if (block >= digests.size()) digests.resize(block + 1);
        digests[block] = digest;
        if (run.size == 0) run = {.kind = kind, .offset = offset + start};
        run.size += std::min(block_size, length - start);
    }
    end_run();
}

}  // namespace clusterd::copying
