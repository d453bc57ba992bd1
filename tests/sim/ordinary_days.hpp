// Faults of an ordinary day: a switch restarts, a server is not up yet, a network reload removes an address.
#pragma once

#include "tests/sim/scenario.hpp"

namespace clusterd::sim {

// Adds these faults to some scenarios, and switches on repairs, back-off, probation and start periods in their configurations.
void add_ordinary_days(Scenario& s);

// The resource of the group that stays blocked in the liveness phase, if Rest::blocked names a node.
std::string const& lastingly_blocked(Scenario const& s, GroupSpec const& group);

// If nothing else went wrong, these faults must not have cost a restart or a counted failover.
void check_waiting_was_free(Cluster& c, Scenario const& s);

}  // namespace clusterd::sim
