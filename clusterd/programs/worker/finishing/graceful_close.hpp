// A busy keep-alive connection never finishes by itself. After a reload, some servers complete the request in
// progress and then close the connection, so that the client's next request reaches the new owner.
#pragma once

#include "clusterd/duties/duty.hpp"

namespace clusterd::finishing {

// Reloads the group's servers on this node if their profiles say so. The caller keeps the jobs.
std::vector<std::unique_ptr<Job>> ask_servers_to_close(DutyContext const& context, std::string const& group);

}  // namespace clusterd::finishing
