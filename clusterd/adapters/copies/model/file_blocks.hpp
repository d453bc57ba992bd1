// Finds the blocks of a file that have changed, by a digest of each block. No second copy of the content is needed.
#pragma once

#include "clusterd/adapters/copies/model/moment.hpp"

namespace clusterd::copying {

// A block of zeros has the digest 0, and the list never ends with one. A hole therefore costs nothing at a file's end.
using BlockDigests = std::vector<std::uint64_t>;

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
