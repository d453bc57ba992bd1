// Translates the actions on mirrors to the request "mirror/step".
#pragma once

#include "clusterd/programs/clusterctl/procedures/node_duties.hpp"

namespace clusterd::tool {

void offer_mirror_actions(procedures::Performer& performer, NodeDuties const& duties);

}  // namespace clusterd::tool
