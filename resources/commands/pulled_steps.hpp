// A oneshot unit that only the resource's unit pulls in. systemd starts it before it tests that unit's condition, so it gets the
// same condition. It is no resource, and runs at each start as on one machine.
#pragma once

#include "clusterd/platform/os/systemd_manager.hpp"
#include "resources/commands/unit_condition.hpp"

namespace clusterd {

// Also frees the units that are no such steps any longer. True if a file has changed, so that systemd has to reload.
Result<bool> confine_pulled_steps(SystemdManager& bus, std::string const& id, UnitCondition const& condition);

}  // namespace clusterd
