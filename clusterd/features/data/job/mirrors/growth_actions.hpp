// This node's side of the actions in features/data/model/messages/growth.hpp.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"

namespace clusterd::mirrors {

void offer_growth_actions(procedures::Performer& performer);

}  // namespace clusterd::mirrors
