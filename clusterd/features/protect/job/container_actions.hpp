// Performs the actions of wire/actions/containers.hpp.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"

namespace clusterd::procedures {

void offer_container_actions(Performer& performer);

}  // namespace clusterd::procedures
