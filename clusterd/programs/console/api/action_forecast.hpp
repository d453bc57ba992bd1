// What an action would do, from the daemon's plan and the standby's readiness checks. It changes nothing.
#pragma once

#include "clusterd/programs/console/api/action.hpp"
#include "clusterd/programs/console/cluster/cluster.hpp"

namespace clusterd::console {

Answer forecast_action(Cluster& cluster, Identity const& identity, Action const& action);

}  // namespace clusterd::console
