// Promotes the server, and keeps in place what the peer needs to replicate from it: the role, the access lines and the slot.
#pragma once

#include "resources/replication/postgres/local_server.hpp"

namespace clusterd::postgres {

// Drops the slots of earlier promotions, and ends the connections that use them.
Result<Done> drop_old_slots(LocalServer& server, Instant deadline);

// Ends the transactions of a replica's clients if the replay waits for one of them. Returns true if it did wait.
bool end_conflicting_sessions(LocalServer& server, Instant deadline);

class Primary {
public:
    Primary(Installation const& installation, LocalServer& server) : installation_(installation), server_(server) {}

    Result<Done> promote(bool waiting, Instant deadline);
    Result<Done> set_waiting(bool waiting, Instant deadline);
    // Repairs what is missing, and completes the state of a primary.
    void look(ServerView const& view, CopyState& state, Instant deadline);
    // The last promotion has failed because restore_command did not return.
    bool restore_hung() const { return restore_hung_; }

private:
    Result<Done> begin_timeline(ServerView const& view, bool waiting, Instant deadline);
    Result<Done> keep_unlogged_tables(Instant deadline);
    Result<Done> await_promotion(Instant deadline);
    Result<Done> provide_role(Instant deadline);
    Result<Done> provide_access(ServerView const& view, Instant deadline);

    Installation const& installation_;
    LocalServer& server_;
    std::optional<bool> waiting_;  // It is unknown until the first look of a new agent host.
    std::string password_;         // The role was last given this password.
    std::string role_version_;     // What its row in pg_authid had then.
    Instant next_repair_ = long_ago;
    std::string problem_;
    bool restore_hung_ = false;
};

}  // namespace clusterd::postgres
