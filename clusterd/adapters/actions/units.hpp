// Performs the actions of wire/actions/units.hpp. All functions throw Stop if they fail.
#pragma once

#include "clusterd/operations/procedures/performer.hpp"

namespace clusterd::procedures {

void offer_unit_actions(Performer& performer);

std::string run_systemctl(Texts arguments);
// `names` is a list with commas. A property that the unit does not have is empty.
std::map<std::string, std::string> unit_properties(std::string const& unit, std::string const& names);

}  // namespace clusterd::procedures
