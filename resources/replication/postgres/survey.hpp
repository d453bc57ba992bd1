// Queries the peer's server, over the network and with the replication role.
#pragma once

#include "resources/replication/postgres/connection.hpp"
#include "resources/replication/postgres/history.hpp"
#include "resources/replication/postgres/installation.hpp"

#include <future>

namespace clusterd::postgres {

struct Survey {
    PrimaryLog log;
    Timeline checkpoint_timeline = 0;
    std::uint64_t segment_size = 0;
    ControlData layout;           // See Layout::plan().
    std::string backup_progress;  // Such as "120 MB of 4 GB", while this node takes a base backup.
};

// It fails unless the peer is a primary.
Result<Survey> survey_peer(Installation const& installation, Instant deadline);
Result<PostgresRow> run_on_peer(Installation const& installation, std::string const& statement, Instant deadline);
// It fails unless an ordinary connection is free. The functions above do not need one.
Result<Done> check_peer_admits_clients(Installation const& installation, Instant deadline);

// Surveys the peer on another thread, so that a peer that has vanished does not delay a failover.
class Surveyor {
public:
    // Returns a result if one has arrived. Otherwise it begins a survey, unless the last one was very recent.
    std::optional<Result<Survey>> poll(Installation const& installation);
    // The result of a survey that is in progress will be dropped, and the next survey may begin at once.
    void forget();

private:
    std::future<Result<Survey>> pending_;
    bool wanted_ = false;
    Instant next_ = long_ago;
};

}  // namespace clusterd::postgres
