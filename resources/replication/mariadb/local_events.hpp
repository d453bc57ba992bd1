// Tells a write to the replica from maintenance that changes no data, but that the server logs all the same.
//
// Such maintenance is ANALYZE TABLE, OPTIMIZE TABLE, FLUSH, and the first use of a MEMORY table after a start. Its GTIDs are
// excused: they do not count for the copy's position. That is why a replica runs without gtid_strict_mode.
#pragma once

#include "resources/replication/mariadb/control.hpp"
#include "resources/replication/mariadb/data_directory.hpp"

namespace clusterd::mariadb {

class LocalEvents {
public:
    explicit LocalEvents(Settings const& settings);

    // Reads the server's status, and leaves the excused GTIDs of a replica out of `logged` and `state`.
    Result<ServerStatus> status(Control& control, Instant deadline);

private:
    void excuse_new_events(ServerStatus const& status, Session& server, Instant deadline);
    void advance_checkpoint(ServerStatus const& status, Session& server, Instant deadline);
    Result<bool> log_is_harmless(std::uint32_t server_id, Session& server, Instant deadline) const;

    DataDirectory const directory_;
    GtidList excused_;
    std::uint32_t server_id_ = 0;  // The members below belong to the server with this id.
    bool was_written_ = false;
    std::optional<BinlogPlace> checkpoint_;  // The log has nothing unexcused before this place.
    std::optional<BinlogPlace> next_checkpoint_;
    GtidList logged_at_checkpoint_;
    Instant checkpoint_due_ = long_ago;
};

}  // namespace clusterd::mariadb
