// The tables that neither crash recovery nor a snapshot keeps in step with the binary log: the sequences, and the tables outside
// InnoDB, including the accounts.
#pragma once

#include "resources/replication/mariadb/parts.hpp"
#include "resources/replication/mariadb/settings.hpp"

namespace clusterd::mariadb {

enum class Fragility : std::uint8_t { table, sequence };
using FragileTables = std::map<Part, Fragility>;

Result<FragileTables> list_fragile_tables(Session& server, Instant deadline);

// Runs on the node of a replica that follows, and returns the fragile tables that differ from the primary's. The tables in `also`
// are compared even if they have been converted to InnoDB. Writes to a table wait only if it changes during a first attempt.
Result<FragileTables> compare_fragile_tables(Settings const& settings, FragileTables also, std::atomic<bool> const& cancelled);

}  // namespace clusterd::mariadb
