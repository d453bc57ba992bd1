// The reasons that record an operator's command in the history.
#pragma once

#include "clusterd/core/model/events.hpp"

#include <set>

namespace clusterd {

// The user's name, or a general term if it is unknown.
std::string operator_name(std::string const& user);

Reason command_event(Command const& command);
// For the two decisions of an `apply` that must stop resources first.
Reason apply_began_event(Command const& command, std::set<std::string> const& stopping);
Reason apply_finished_event(Command const& command);

}  // namespace clusterd
