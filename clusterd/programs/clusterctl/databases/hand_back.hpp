// `clusterctl remove --hand-back` returns a replicated database to its package's unit, on the primary's node.
#pragma once

#include "clusterd/programs/clusterctl/commands/apply.hpp"
#include "config/edit/edits.hpp"

namespace clusterd::tool {

int hand_back_database(Options const& options, std::string const& name, editing::Dependents dependents, ApplyChoices const& choices,
                       bool dry_run);

// Adds a note for each database that a removal without --hand-back leaves to its units.
void warn_of_released_databases(Spec const& before, editing::Edit& removal);

}  // namespace clusterd::tool
