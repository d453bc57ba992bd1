// Compares the log of a copy with the log of the primary. Pure.
#pragma once

#include "resources/replication/postgres/formats.hpp"

namespace clusterd::postgres {

// A position as PostgreSQL prints and reads it.
std::string lsn_text(Lsn position);

// Where a server's log ends, and how it got there.
struct LogEnd {
    std::string system;  // The identifier that initdb chose.
    Timeline timeline = 0;
    Lsn lsn = 0;
    Promotions promotions;

    // The value of LogPosition::history. It is different for each promotion.
    std::string history() const;
    // The name of the slot and of the synchronous standby. It is also different for each promotion, so a replica cannot stream
    // from a primary before its log has been compared with the log of that primary.
    std::string replica_name() const;
};

struct PrimaryLog {
    LogEnd end;
    std::map<Timeline, Lsn> switch_points;
    Lsn oldest = 0;  // The primary has removed the log before this position.
};

enum class WayBack : std::uint8_t { follow, rewind, base_backup };

// `newest_known` is the highest timeline for which the copy has a history file.
WayBack way_back(LogEnd const& own, Timeline newest_known, PrimaryLog const& primary);

// Whether the primary has lost log that this copy has. The end of the copy's own timeline does not count, because a failover leaves
// its unconfirmed commits behind.
bool is_ahead_of(LogEnd const& own, bool wrote_timeline, PrimaryLog const& primary);

}  // namespace clusterd::postgres
