// Limits the WAL that only clusterd's slots keep. max_slot_wal_keep_size cannot do that, because it also applies to the user's
// slots.
#pragma once

#include "resources/replication/postgres/local_server.hpp"

#include <future>

namespace clusterd::postgres {

class SlotBudget {
public:
    SlotBudget(Installation const& installation, LocalServer& server) : installation_(installation), server_(server) {}

    // Drops a slot that keeps more than `slot-limit`, or more than half of what is still free. Its owner creates it again.
    void look(ServerView const& view, Instant deadline);

private:
    Installation const& installation_;
    LocalServer& server_;
    Lsn checked_at_ = 0;
    std::uint64_t free_at_check_ = 0;
    std::future<Result<Done>> checkpoint_;
};

}  // namespace clusterd::postgres
