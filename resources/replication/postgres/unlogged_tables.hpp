// Keeps the rows of unlogged tables when a cleanly stopped primary becomes the primary again.
//
// Every start as a replica is a recovery, which deletes the files of each relation that has an init fork, and at the promotion
// replaces them with that fork. So the files get a second name before the start. For the promotion they are put back, and the init
// forks are hidden. The second names begin with "pgsql_tmp", which PostgreSQL's tools skip. A step that fails stops the start or
// the promotion, and keeps the files for the next attempt.
#pragma once

#include "resources/replication/postgres/local_server.hpp"

namespace clusterd::postgres {

// The server is about to start.
Result<Done> save_unlogged_tables(Installation const& installation, ControlData const& control);
// The copy is about to follow a primary or to be rebuilt, so the saved files are useless.
void discard_unlogged_tables(Installation const& installation);
// The server has stopped, perhaps in the middle of a promotion.
Result<Done> reveal_init_forks(Installation const& installation);

// There are saved files, and the server has so far replayed nothing that is newer.
Result<bool> can_restore_unlogged_tables(Installation const& installation, LocalServer& server, Instant deadline);
// These two enclose the promotion of a replica that follows nobody, once its replay has ended.
Result<Done> restore_unlogged_tables(Installation const& installation);
Result<Done> finish_unlogged_tables(Installation const& installation, LocalServer& server, Instant deadline);

}  // namespace clusterd::postgres
