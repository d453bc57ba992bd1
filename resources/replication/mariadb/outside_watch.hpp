// Watches the servers outside the pair that replicate from this one (core/model/copy_outside.hpp).
//
// MariaDB takes an acknowledgement from any semi-synchronous replica, and has no setting against that. So the status warns.
#pragma once

#include "clusterd/core/model/copy_outside.hpp"
#include "resources/replication/mariadb/control.hpp"

namespace clusterd::mariadb {

class OutsideWatch {
public:
    explicit OutsideWatch(Settings const& settings) : mode_(settings.replication.mode) {}

    // Call this at each look at a running server, in either role.
    void look(ServerStatus const& status, Session& server, CopyView const& cluster, CopyState& state, Instant deadline);

private:
    void list_connections(Session& server, Instant deadline);
    void follow_expected(ServerStatus const& status, CopyView const& cluster);

    ReplicationMode const mode_;
    std::vector<OutsideReplica> connected_;
    std::vector<OutsideReplica> expected_;  // They used the previous primary, and have not come to this server yet.
    Instant primary_since_ = forever;
    std::uint64_t acknowledging_ = 0;
    int signs_of_third_ = 0;  // The number of successive lists with more acknowledging replicas than the peer explains.
    bool had_third_ = false;
    Instant due_ = long_ago;
};

}  // namespace clusterd::mariadb
