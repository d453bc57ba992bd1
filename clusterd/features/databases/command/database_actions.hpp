// Translates the actions on database servers and their units to the requests "adoption/step" and "hand-back/unit".
#pragma once

#include "clusterd/programs/clusterctl/procedures/node_duties.hpp"

namespace clusterd::tool {

void offer_database_actions(procedures::Performer& performer, NodeDuties const& duties);

}  // namespace clusterd::tool
