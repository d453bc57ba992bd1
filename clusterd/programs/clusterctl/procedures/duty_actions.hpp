// The actions that the duties "adoption", "hand-back" and "mirror" perform. A node of version 0.3.0 has the first and the last.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"

namespace clusterd::tool {

void offer_duty_actions(procedures::Performer& performer, std::string const& socket, std::string const& node);

}  // namespace clusterd::tool
