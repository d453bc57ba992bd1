// Adds the connections that a move has reset to the move's record on both nodes. The old owner counts them, with or without
// `finish-connections`, and may do so before the record exists.
#pragma once

#include "clusterd/programs/worker/finishing/shared.hpp"

namespace clusterd::finishing {

class ResetCounts {
public:
    explicit ResetCounts(Shared& shared);

    // `mark` is History::failover_mark() from before the group left.
    void add(std::string const& group, std::uint64_t mark, std::size_t connections);

private:
    struct Count {
        std::string group;
        std::uint64_t mark;
        std::int64_t connections;
        Instant expiry;
    };
    void record_counts();

    Shared& shared_;
    std::vector<Count> unrecorded_;
    Loop::HandlePtr timer_;
};

}  // namespace clusterd::finishing
