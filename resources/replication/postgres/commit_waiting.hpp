// Turns the waiting of commits for the replica on and off, and proves that the change is in effect.
//
// Commits obey a flag that the checkpointer sets when it reads synchronous_standby_names. A busy checkpointer does that late, and
// no view shows the flag. The only evidence is what happens to a commit.
#pragma once

#include "resources/replication/postgres/local_server.hpp"

namespace clusterd::postgres {

Result<Done> start_waiting(LocalServer& server, std::string const& replica_name, Instant deadline);
Result<Done> stop_waiting(LocalServer& server, Instant deadline);

}  // namespace clusterd::postgres
