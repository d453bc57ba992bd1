// Resolves the names of a service's back ends, and tries to reach them. A back end never sees the connections that only test the
// way.
#pragma once

#include "clusterd/features/standby/model/messages/client_survey.hpp"

namespace clusterd::clients {

// It decides which back ends are in use, and contacts only those.
void approach_as_owner(std::vector<BackEnd>& back_ends, Network const& network);
void approach_as_standby(std::vector<BackEnd>& back_ends);
// Repeats on the owner each request that the standby has made in vain.
void compare_requests(std::vector<BackEnd>& back_ends);

}  // namespace clusterd::clients
