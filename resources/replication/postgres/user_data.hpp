// Finds out whether a user has stored anything in the copy, which decides the first choice of a copy.
#pragma once

#include "resources/replication/postgres/local_server.hpp"

namespace clusterd::postgres {

class UserDataWatch {
public:
    UserDataWatch(Installation const& installation, LocalServer& server) : installation_(installation), server_(server) {}

    // Sets `has_data`, which is true in doubt. While a choice can depend on it, a server that was merely too slow to answer counts
    // as starting. An empty copy would otherwise be chosen, or preserved, because its machine is busy.
    void look(bool is_adopted, CopyState& state, Instant deadline);

private:
    Installation const& installation_;
    LocalServer& server_;
    CopyRole role_ = CopyRole::unknown;
    std::optional<bool> answer_;
    Instant next_check_ = long_ago;
};

}  // namespace clusterd::postgres
