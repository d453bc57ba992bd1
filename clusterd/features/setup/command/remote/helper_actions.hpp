// The table of everything that setup's helper offers.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"

namespace clusterd::tool::setup {

void offer_helper_actions(procedures::Performer& performer);

}  // namespace clusterd::tool::setup
