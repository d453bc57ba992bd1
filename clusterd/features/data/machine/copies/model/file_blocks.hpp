// Finds the blocks of a file that have changed, by a digest of each block. No second copy of the content is needed.
#pragma once

#include "clusterd/features/data/machine/copies/model/moment.hpp"

namespace clusterd::copying {

// Digests are odd, but that of a block of zeros is 0. A hole costs no memory.
class BlockDigests {
public:
    BlockDigests() = default;
    explicit BlockDigests(std::string_view packed);
    // Eight bytes for each block. An even number stands for half as many blocks of zeros, and 0 for one.
    std::string packed() const;
    std::uint64_t count() const { return count_; }

private:
    friend class BlockReader;
    using Piece = std::vector<std::uint64_t>;
    Piece piece_at(std::uint64_t offset) const;
    void set_piece(std::uint64_t offset, Piece piece);

    std::map<std::uint64_t, Piece> pieces_;  // By the offset in the file. None is empty, or ends with 0.
    std::uint64_t count_ = 0;
};

// One file's content cannot be read.
struct Unreadable : Failure {
    Unreadable(std::string const& shown, int number);
    int error;
};

std::uint64_t digest_of(std::string_view bytes, std::uint64_t seed);

class BlockReader {
public:
    BlockReader(std::uint64_t seed, Proceed proceed);

    // Updates `digests` from the first `size` bytes, and passes a `write` or `zero` record for each run of changed blocks.
    void compare(int fd, std::uint64_t size, BlockDigests& digests, std::string const& shown,
                 std::function<void(Record&)> const& changed);

private:
    void compare_piece(std::uint64_t offset, std::size_t length, BlockDigests& digests,
                       std::function<void(Record&)> const& changed) const;

    std::uint64_t seed_;
    std::uint64_t digest_of_zeros_;
    Proceed proceed_;
    std::string buffer_;
};

}  // namespace clusterd::copying
