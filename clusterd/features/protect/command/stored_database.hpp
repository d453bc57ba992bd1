// An SQL database that is protected as an ordinary unit, with its data on the group's storage.
#pragma once

#include "clusterd/features/databases/command/adoption_survey.hpp"
#include "clusterd/features/protect/command/plan_output.hpp"

namespace clusterd::tool::protect {

// What its crash recovery would not restore, and who else uses it. It changes nothing.
Texts notes_on_stored_database(std::string const& unit, AdoptionOptions const& desired, AskAboutDatabase const& ask);

// The running unit that pg_upgradecluster has put in the place of this stopped one, or an empty text. It blocks.
std::string successor_of_unit(std::string const& unit);

// Removes the resources whose units have successors among `edit.units`, and gives those their dependents.
void replace_superseded_units(ApplicationEdit& edit, std::string const& group,
                              std::map<std::string, std::string> const& successors);

}  // namespace clusterd::tool::protect
