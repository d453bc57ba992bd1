#include "clusterd/features/data/machine/copies/model/file_blocks.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/lazy_library.hpp"

#include <fmt/format.h>
#include <xxhash.h>

#include <sys/vfs.h>
#include <unistd.h>
#include <algorithm>

namespace clusterd::copying {
namespace {

CLUSTERD_LAZY_FUNCTION("libxxhash.so.0", XXH3_64bits_withSeed);

constexpr std::size_t piece_size = 32 * block_size;  // It fits into the processor's cache.

// Before ZFS locates the holes of a changed file, it writes out its whole pool, which can take longer than a pause may. Reading
// the holes is then faster, unless there may be very many.
bool is_worth_seeking(int fd, std::uint64_t unknown_bytes) {
    constexpr long zfs_magic = 0x2fc12fc1;
    constexpr std::uint64_t most_read_on_zfs = 1U << 30U;
    struct statfs filesystem{};
    return unknown_bytes > most_read_on_zfs || ::fstatfs(fd, &filesystem) != 0 || filesystem.f_type != zfs_magic;
}

// The start of the first piece at or after `offset` that may have data.
std::uint64_t next_data(int fd, std::uint64_t offset, std::uint64_t size) {
    off_t const found = ::lseek(fd, static_cast<off_t>(offset), SEEK_DATA);
    if (found < 0) return errno == ENXIO ? size : offset;
    return static_cast<std::uint64_t>(found) / piece_size * piece_size;
}

}  // namespace

BlockDigests::BlockDigests(std::string_view packed) {
    std::uint64_t offset = 0;
    for (wire::Reader in(packed); in.left() >= sizeof(std::uint64_t);) {
        std::uint64_t const value = in.u64();
        if (value % 2 == 1) {
            Piece& piece = pieces_[offset / piece_size * piece_size];
            piece.resize(offset % piece_size / block_size);
            piece.push_back(value);
        }
        offset += block_size * (value % 2 == 1 || value == 0 ? 1 : value / 2);
    }
    for (auto const& [start, piece] : pieces_) count_ += piece.size();
}

std::string BlockDigests::packed() const {
    wire::Writer out;
    std::uint64_t next = 0;
    for (auto const& [offset, piece] : pieces_) {
        if (next < offset) out.u64(2 * (offset - next) / block_size);
        for (std::uint64_t const digest : piece) out.u64(digest);
        next = offset + piece.size() * block_size;
    }
    return out.take();
}

BlockDigests::Piece BlockDigests::piece_at(std::uint64_t offset) const {
    auto const found = pieces_.find(offset);
    return found == pieces_.end() ? Piece() : found->second;
}

void BlockDigests::set_piece(std::uint64_t offset, Piece piece) {
    while (!piece.empty() && piece.back() == 0) piece.pop_back();
    if (auto const old = pieces_.extract(offset)) count_ -= old.mapped().size();
    count_ += piece.size();
    piece.shrink_to_fit();
    if (!piece.empty()) pieces_.emplace(offset, std::move(piece));
}

Unreadable::Unreadable(std::string const& shown, int number)
    : Failure(fmt::format("cannot read {}: {}", shown, errno_text(number))), error(number) {}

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
    auto const& pieces = digests.pieces_;
    while (!pieces.empty() && pieces.rbegin()->first >= size) digests.set_piece(pieces.rbegin()->first, {});
    bool const seeks = size > piece_size && is_worth_seeking(fd, size - std::min<std::uint64_t>(size, pieces.size() * piece_size));
    for (std::uint64_t offset = 0; offset < size; offset += piece_size) {
        proceed_();
        auto const known = pieces.lower_bound(offset);
        std::uint64_t const next_known = known == pieces.end() ? size : known->first;
        if (offset < next_known && seeks) offset = std::min(next_known, next_data(fd, offset, size));
        if (offset >= size) break;
        std::size_t const length = std::min<std::uint64_t>(piece_size, size - offset);
        ssize_t const count = ::pread(fd, buffer_.data(), length, static_cast<off_t>(offset));
        if (count < 0) throw Unreadable(shown, errno);
        // A file that has shrunk meanwhile is read again later.
        std::fill(buffer_.data() + count, buffer_.data() + (length + block_size - 1) / block_size * block_size, '\0');
        compare_piece(offset, length, digests, changed);
    }
}

void BlockReader::compare_piece(std::uint64_t offset, std::size_t length, BlockDigests& digests,
                                std::function<void(Record&)> const& changed) const {
    BlockDigests::Piece piece = digests.piece_at(offset);
    piece.resize((length + block_size - 1) / block_size);
    Record run;
    auto const end_run = [&] {
        if (run.size == 0) return;
        if (run.kind == RecordKind::write) run.bytes.assign(buffer_, run.offset - offset, run.size);
        changed(run);
        run = {};
    };
    for (std::size_t start = 0; start < length; start += block_size) {
        std::uint64_t digest = digest_of({buffer_.data() + start, block_size}, seed_);
        if (digest == digest_of_zeros_) digest = 0;
        bool const is_equal = digest == std::exchange(piece[start / block_size], digest);
        RecordKind const kind = digest == 0 ? RecordKind::zero : RecordKind::write;
        if (is_equal || kind != run.kind) end_run();
        if (is_equal) continue;
        if (run.size == 0) run = {.kind = kind, .offset = offset + start};
        run.size += std::min(block_size, length - start);
    }
    end_run();
    digests.set_piece(offset, std::move(piece));
}

}  // namespace clusterd::copying
