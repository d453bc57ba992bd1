// Makes the replica stream from the peer, but only after its log has been found to be a part of the peer's log.
#pragma once

#include "resources/replication/postgres/local_server.hpp"
#include "resources/replication/postgres/survey.hpp"

namespace clusterd::postgres {

class Follower {
public:
    Follower(Installation const& installation, LocalServer& server) : installation_(installation), server_(server) {}

    // The work is done by the following looks.
    void follow();
    Result<Done> unfollow(Instant deadline);
    // Completes the state of a replica. While the replica does not stream, it compares the two logs again and again.
    void look(ServerView const& view, CopyState& state, Instant deadline);
    // The server has stopped, or is promoted.
    void reset();

    // The result of the last comparison, and the history of the primary that it applies to.
    WayBack way() const { return way_; }
    std::string const& compared_history() const { return compared_history_; }

private:
    Result<Done> act_on(Survey const& survey, ServerView const& view, Instant deadline);
    Result<Done> stop_receiving(Instant deadline);

    Installation const& installation_;
    LocalServer& server_;
    Surveyor surveyor_;
    bool wanted_ = false;
    bool is_ahead_ = false;
    Lsn asked_at_ = 0;    // The replay was here before the survey began.
    std::string source_;  // The replica name that the server was last configured with.
    WayBack way_ = WayBack::follow;
    std::string compared_history_;
    std::string problem_;
};

}  // namespace clusterd::postgres
