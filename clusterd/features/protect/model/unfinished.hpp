// Ends a procedure of this folder that an earlier command has left.
#pragma once

#include "clusterd/operations/procedures/runner.hpp"

namespace clusterd::procedures {

// Returns the procedure if it was completed. A dry run is refused while one is unfinished.
std::optional<Procedure> settle_addition(MachinePair& pair, bool dry_run);

}  // namespace clusterd::procedures
