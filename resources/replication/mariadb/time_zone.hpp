// Gives both servers the same system time zone, which is the primary's.
//
// The binary log names the zone of a statement only as SYSTEM, and even row logging replays schema changes as statements. A server
// reads its zone when it starts. The copy keeps the zone that it has taken over until its machine's own zone is changed.
#pragma once

#include "resources/replication/mariadb/data_directory.hpp"
#include "resources/replication/mariadb/settings.hpp"

namespace clusterd::mariadb {

// An SQL expression whose value is the same for two servers only if their system time zones agree.
std::string zone_fingerprint();

class TimeZone {
public:
    explicit TimeZone(Settings const& settings);

    // It is false until this version has started a server on the data.
    bool is_recorded() const;
    // Returns the environment for a server that is about to start.
    std::vector<std::string> note_start();
    // The next start uses the peer's zone. Returns false if that would change nothing.
    bool take_from(CopyView const& cluster);
    void describe(CopyState& state) const;

private:
    std::string recorded_zone() const;

    DataDirectory const directory_;
    std::string running_;  // A value for the variable TZ.
};

}  // namespace clusterd::mariadb
