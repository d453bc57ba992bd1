// What a node remembers about the quorum disk across restarts (protocol.md, "A disk that has gone back").
//
// The shell saves the memory in the background. No commit waits for that, so a saved memory may be a moment old, or missing.
#pragma once

#include "clusterd/core/model/heartbeat.hpp"

namespace clusterd {

struct VoteMemory {
    // The parts of a slot that never decrease.
    struct Progress {
        Term alone_term = 0;
        DecisionId newest;

        bool is_ahead_of(Slot const& slot) const { return slot.alone_term < alone_term || slot.newest < newest; }
        bool operator==(Progress const&) const = default;
    };

    StoreId disk = 0;  // The disk that has the vote, or had the vote until a node left.
    Progress own, peer;
    std::int64_t withdrawn_wall_ms = 0;  // When the disk lost its vote because a node left. It is 0 while the disk has the vote.

    bool operator==(VoteMemory const&) const = default;
};

// What the shell does in addition to an effect::DiskRead.
struct ReadExtras {
    bool test_write = false;    // Write the scratch record. If only that fails, the result is `ok` and has an error.
    bool accept_older = false;  // Accept the slots even if they have gone back.
};

}  // namespace clusterd
