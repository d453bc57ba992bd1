// Keeps the rows of unlogged tables when a cleanly stopped primary becomes the primary again.
//
// Every start as a replica is a recovery, which deletes the files of each relation that has an init fork, and at the promotion
// replaces them with that fork. So the files get a second name before the start. For the promotion they are put back, and the init
// forks are hidden. The second names begin with "pgsql_tmp", which PostgreSQL's tools skip. After any failure the tables are empty,
// as they are after a crash.
#pragma once

#include "resources/replication/postgres/local_server.hpp"

namespace clusterd::postgres {

// The server is about to start. It fails only if a hidden init fork cannot be put back.
Result<Done> save_unlogged_tables(Installation const& installation, ControlData const& control);
// The copy is about to follow a primary or to be rebuilt, so the saved files are useless.
void discard_unlogged_tables(Installation const& installation);
// The server has stopped, perhaps in the middle of a promotion.
Result<Done> reveal_init_forks(Installation const& installation);

// These two enclose the promotion of a replica that follows nobody.
Result<Done> restore_unlogged_tables(Installation const& installation, LocalServer& server, Instant deadline);
Result<Done> finish_unlogged_tables(Installation const& installation, LocalServer& server, Instant deadline);

}  // namespace clusterd::postgres
