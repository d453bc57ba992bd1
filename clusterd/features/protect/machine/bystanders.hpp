// The services of this machine that are in no group and no part of the application, and their states on the other node. It blocks.
#pragma once

#include "clusterd/features/protect/machine/inventory.hpp"
#include "clusterd/features/protect/machine/pulled_units.hpp"

namespace clusterd::applications {

// `used` has the units that the application is connected to, or whose sockets and ports it names.
std::vector<BystanderFacts> find_bystanders(MachineInventory const& inventory, Spec const& spec, Facts const& facts,
                                            Names const& used, PulledUnits const& pulled);

// The answer of DescribeParts for a unit, and a path whose stamp changes with that answer.
std::string state_of_unit(std::string const& unit);
std::string sign_of_unit(std::string const& unit);

}  // namespace clusterd::applications
