// How the driver connects to a server.
#pragma once

#include "clusterd/platform/databases/postgres_session.hpp"
#include "resources/replication/postgres/account.hpp"

namespace clusterd::postgres {

// With `local_user`, the server sees that user at the other end of its Unix socket. With `verbose`, the session's failure can be
// read with login_error_in().
Result<Done> open_session(PostgresSession& session, PostgresSession::Parameters parameters, Account const* local_user,
                          Instant deadline, bool verbose = false);

// Sleeps for a few milliseconds between two polls. It returns false if the deadline has passed.
bool pause_before(Instant deadline);

}  // namespace clusterd::postgres
