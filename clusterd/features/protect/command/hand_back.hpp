// `clusterctl remove GROUP --hand-back` for an application: the opposite of `protect`.
#pragma once

#include "clusterd/programs/clusterctl/commands/apply.hpp"
#include "config/edit/edits.hpp"

namespace clusterd::tool::protect {

// Returns nothing unless `name` is a group with running units or with data. Throws Stop.
std::optional<int> hand_back_application(Options const& options, std::string const& name, editing::Dependents dependents,
                                         ApplyChoices const& choices, bool dry_run);

}  // namespace clusterd::tool::protect
