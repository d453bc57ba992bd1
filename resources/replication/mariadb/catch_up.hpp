// Lets the replica apply its backlog before a planned move, while clients are still served. See core/model/copy_work.hpp.
#pragma once

#include "resources/replication/mariadb/backlog_meter.hpp"
#include "resources/replication/mariadb/control.hpp"

namespace clusterd::mariadb {

class CatchUp {
public:
    explicit CatchUp(Control& control) : control_(control) {}

    // Call this at each look at a running server, in either role. `replay` describes this server.
    void look(ServerStatus const& status, BacklogMeter const& replay, CopyView const& cluster, CopyState& state, Instant deadline);

private:
    void set_brake(ServerStatus const& status, bool wanted, Instant deadline);
    void unblock_replay(ServerStatus const& status, bool is_awaited, Instant deadline);

    Control& control_;
    GtidList applied_;
    Instant progress_seen_ = long_ago;
};

}  // namespace clusterd::mariadb
