// Connections from the replica's node to both servers, for work that must see a table at the same place in the log.
#pragma once

#include "resources/replication/mariadb/parts.hpp"
#include "resources/replication/mariadb/settings.hpp"

namespace clusterd::mariadb {

// Makes writes to these tables wait until the session ends. It first waits for transactions that have changed one of them.
Result<Done> lock_for_reading(Session& server, std::vector<Part> const& tables, int patience_seconds);

class BothServers {
public:
    explicit BothServers(std::atomic<bool> const& cancelled) : primary(cancelled), replica(cancelled) {}

    Result<Done> connect(Settings const& settings);
    // Waits until the replica has applied what the primary had logged a moment ago.
    Result<Done> await_replica();

    // Afterwards, the table is at the same place on both servers. The primary ends the lock by itself after 10 s of silence, and
    // unlock_primary() then fails.
    Result<Done> lock_on_primary(Part const& table);
    Result<Done> unlock_primary();
    // This lets the primary's lock end before the replica's table has been read.
    Result<Done> lock_on_replica(Part const& table);

    Session primary;
    Session replica;

private:
    Result<bool> catch_up();
};

}  // namespace clusterd::mariadb
