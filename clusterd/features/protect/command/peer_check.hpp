// Compares the parts of an application with what the other node has: for the plan, and again when that node is equipped.
#pragma once

#include "clusterd/features/protect/command/survey.hpp"

namespace clusterd::tool::protect {

// Nothing if the node's version of clusterd is too old.
std::optional<PartStates> states_on_peer(procedures::MachinePair& pair, procedures::DescribeParts const& question);

// Adds the packages, links and directories that the other node lacks to the plan, and lists the parts.
void supply_missing_parts(Site const& site, ProtectOptions const& requested, Protection& protection);

// Lists the differences that no step of the plan will remove as at risk. After an installation, only a later call can know them.
void list_differences(procedures::MachinePair& pair, Protection& protection, bool is_equipped);

// Throws Stop if the other node lacks something that the application is known to use.
void verify_peer(procedures::MachinePair& pair, Protection const& protection);

Texts administrators_homes_on_peer(procedures::MachinePair& pair);

}  // namespace clusterd::tool::protect
