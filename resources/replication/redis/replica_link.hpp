// The connection from the replica on this node to the primary on the peer.
//
// Redis decides between a partial and a full resynchronisation by itself, whenever it connects. So the replica can log in to the
// primary only during follow() and rejoin(). A link that breaks stays down until the core asks for a new one.
#pragma once

#include "resources/replication/redis/server.hpp"

namespace clusterd::redis {

// What the primary has loaded, if it was started after a crash and has not replicated since.
enum class Recovery : std::uint8_t { none, log, snapshot };

class ReplicaLink {
public:
    explicit ReplicaLink(Instance& instance) : instance_(instance) {}

    // Connects if a partial resynchronisation is possible. Otherwise the copy needs a rebuild.
    Result<Done> follow(Recovery recovery, Instant deadline);
    // Begins a full resynchronisation.
    Result<Done> rejoin(Instant deadline);
    // This also cancels a rebuild, unless the server is already loading the new data.
    Result<Done> unfollow(Instant deadline);

    // Advances a rebuild, and fills in the role and the members of `state` that describe the link.
    Result<Done> look(Info const& replica, CopyState& state, Instant deadline);
    // The server has stopped, or has been promoted.
    void reset();
    // The data has been set aside, so the next follow() may begin a full resynchronisation.
    void expect_transfer() { expects_transfer_ = true; }

private:
    Result<Done> allow_login(bool allowed, Instant deadline);
    Result<Done> connect(Instant deadline);
    Result<Done> keep_old_data(Instant deadline);
    Result<Info> primary_info(Instant deadline);
    Result<Done> await_partial_sync(CopyId id, std::uint64_t full_syncs, Instant deadline);
    Result<Done> advance_rebuild(Info const& replica, Instant deadline);

    Instance& instance_;
    Login primary_login_;
    bool expects_transfer_ = false;
    bool needs_rebuild_ = false;
    bool is_ahead_ = false;
    bool may_be_ahead_ = false;
    std::uint64_t prompted_offset_ = 0;
    std::string problem_;
    Instant connecting_since_ = forever;
};

}  // namespace clusterd::redis
