// The driver's part of keeping a unit enabled (os/kept_units.hpp).
#pragma once

#include "clusterd/platform/os/systemd_manager.hpp"

namespace clusterd {

// It does so only once, because a later `systemctl disable` is the administrator's choice. True if it has tried.
bool enable_once(SystemdManager& bus, UnitState const& state);
bool was_disabled_by_hand(SystemdManager& bus, UnitState const& state);

}  // namespace clusterd
