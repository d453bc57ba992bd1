// Performs the actions of wire/actions/units.hpp. They throw Stop if they fail.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"

namespace clusterd::procedures {

void offer_unit_actions(Performer& performer);

}  // namespace clusterd::procedures
