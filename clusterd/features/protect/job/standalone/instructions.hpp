// What stays on a machine whose groups were not handed back: a file of instructions, and units that refuse to start.
#pragma once

#include "clusterd/features/protect/job/standalone/lone_node.hpp"

namespace clusterd::standalone {

// Returns whether any group has data. The commands in the instructions need no program of clusterd's.
bool leave_instructions(LoneNode const& node);

}  // namespace clusterd::standalone
