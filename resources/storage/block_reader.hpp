// Looks at a block device: is it there, which is it, does it answer? A read that hangs is left behind (patience.hpp): a device that doesn't answer keeps
// whoever reads from it, and no signal helps.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/time.hpp"
#include "resources/common/patience.hpp"

#include <cstdint>
#include <string>

namespace clusterd {

struct BlockDevice {
    std::uint64_t size = 0;
    std::string first_bytes;  // past the cache: identity_bytes, rounded up to whole sectors
};

class BlockReader {
public:
    // `or_file`: a regular file will do as well.
    explicit BlockReader(std::string path, bool or_file = false) : path_(std::move(path)), or_file_(or_file) {}

    struct Seen {
        bool in_time = false;  // else it hangs
        Result<BlockDevice> device = Error{};
    };
    Seen look(Instant deadline);            // from one thread at a time
    void cancel() { patience_.cancel(); }   // from any thread: a look that waits returns at once, as one that hangs; and so do later ones, until
    void resume() { patience_.resume(); }

private:
    static Result<BlockDevice> read(std::string const& path, bool or_file);

    std::string const path_;
    bool const or_file_;
    Patience<Result<BlockDevice>> patience_{"disk"};
};

}  // namespace clusterd
