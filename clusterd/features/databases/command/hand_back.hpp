// `clusterctl remove --hand-back` returns a replicated database to its package's unit, on the primary's node.
#pragma once

#include "clusterd/programs/clusterctl/commands/apply.hpp"
#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"
#include "clusterd/wire/actions/databases.hpp"
#include "config/edit/edits.hpp"

namespace clusterd::tool {

struct PlannedHandBack {
    procedures::DatabaseHandBack plan;
    procedures::Procedure procedure;
    CheckedFile after;
    procedures::Texts notes;
};

// The two halves of hand_back_database(). The first changes nothing.
PlannedHandBack plan_database_hand_back(DaemonPair const& pair, CheckedFile const& before, std::string const& name,
                                        editing::Dependents dependents);
void perform_database_hand_back(DaemonPair& pair, PlannedHandBack const& planned);

int hand_back_database(Options const& options, std::string const& name, editing::Dependents dependents, ApplyChoices const& choices,
                       bool dry_run);

// Adds a note for each database that a removal without --hand-back leaves to its units.
void warn_of_released_databases(Spec const& before, editing::Edit& removal);

}  // namespace clusterd::tool
