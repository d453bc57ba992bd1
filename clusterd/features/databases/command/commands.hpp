// The entry points of the feature databases that need no header of their own.
#pragma once

#include <string>
#include <string_view>
#include "clusterd/programs/clusterctl/procedures/node_duties.hpp"

namespace clusterd::tool {

// Translates the actions on database servers and their units to the requests "adoption/step" and "hand-back/unit".
void offer_database_actions(procedures::Performer& performer, NodeDuties const& duties);

// `clusterctl __unit start|stop RESOURCE UNIT`: the commands of a database's packaged unit
// (resources/replication/unit_stand_in.hpp).
inline constexpr std::string_view unit_order_argument = "__unit";
// It returns when this node's server has reached the state. Otherwise the systemctl command fails.
int follow_unit_order(std::string const& verb, std::string const& resource, std::string const& unit);

}  // namespace clusterd::tool
