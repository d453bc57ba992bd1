// Holds up a promotion while the replica applies its relay log, and shows the progress within one large transaction.
#pragma once

#include "resources/replication/mariadb/control.hpp"

namespace clusterd::mariadb {

class LongReplay {
public:
    // Completes the state of a server with the process `pid`, after BacklogMeter::describe. `is_awaited` means that a promotion is
    // due.
    void look(Control& control, ServerStatus const& status, int pid, bool is_awaited, CopyState& state, Instant deadline);

private:
    void measure(Control& control, int pid, Instant deadline);
    void describe(ServerStatus const& status, CopyState& state) const;

    GtidList applied_;
    Instant applied_since_ = forever;
    Instant readers_due_ = long_ago;
    Instant measure_due_ = long_ago;
    std::uint64_t bytes_read_ = 0;  // Of the relay log, beyond the last finished transaction.
    Instant read_since_ = forever;
    double seconds_per_byte_ = 0;
};

}  // namespace clusterd::mariadb
