// Performs the actions of wire/actions/data.hpp on directories.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"

namespace clusterd::procedures {

void offer_data_actions(Performer& performer);

}  // namespace clusterd::procedures
