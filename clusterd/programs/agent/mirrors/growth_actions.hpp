// This node's side of the actions in wire/actions/growth.hpp.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"

namespace clusterd::mirrors {

void offer_growth_actions(procedures::Performer& performer);

}  // namespace clusterd::mirrors
