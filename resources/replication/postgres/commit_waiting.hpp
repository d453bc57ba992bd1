// Turns the waiting of commits for the replica on and off, and proves that the change is in effect.
//
// Commits obey a flag that the checkpointer sets when it reads synchronous_standby_names. A busy checkpointer does that late, and
// no view shows the flag. The only evidence is what happens to a commit.
#pragma once

#include "resources/replication/postgres/local_server.hpp"

namespace clusterd::postgres {

// A commit waits only if its transaction has written to the log. This message is the smallest such write, and takes no lock.
inline constexpr char const* log_write = "SELECT pg_logical_emit_message(true, 'clusterd', '')";

Result<Done> start_waiting(LocalServer& server, std::string const& replica_name, Instant deadline);
Result<Done> stop_waiting(LocalServer& server, Instant deadline);

}  // namespace clusterd::postgres
