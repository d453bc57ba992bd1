// What is wrong with the way a systemd unit is set up, if it is to be a resource. For the service driver and check-standby.
#pragma once

#include "clusterd/platform/os/systemd_manager.hpp"
#include "clusterd/wire/readiness.hpp"

#include <vector>

namespace clusterd {

// True for the values of UnitFileState with which a unit starts at boot, unless clusterd keeps it enabled.
bool unit_is_enabled(UnitState const& state);

// The command that disables an enabled unit.
std::string how_to_disable_unit(UnitState const& state);

// Reports an umbrella unit, which only starts other units, and each enabled socket, path or timer unit that starts this unit.
// For a timer or socket, reports what is wrong with the service that it starts.
std::vector<Finding> unit_problems(SystemdManager& systemd, UnitState const& state);

}  // namespace clusterd
