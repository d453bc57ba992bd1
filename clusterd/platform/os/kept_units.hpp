// Units that stay enabled behind their start condition (docs/internals/units.md). All calls block.
//
// Invariant: clusterd enables a unit only while a flushed copy of its condition is in kept_units_directory(), and disables it
// before it removes that copy. Otherwise the unit would start on both nodes at their next boot.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <filesystem>
#include <string>
#include <vector>

namespace clusterd::os {

// systemd reads drop-ins there, but `systemctl revert` leaves them alone.
std::filesystem::path kept_units_directory();
// It exists once the unit has been enabled, and names it and its wrapper, each on a line.
std::filesystem::path record_of_kept_unit(std::string const& unit);
std::vector<std::string> units_enabled_for(std::string const& unit);

// It is also true for the wrapper of such a unit.
bool is_kept_unit(std::string const& unit);
// Hold it from is_kept_unit() until a unit is disabled.
UniqueFd lock_kept_units();

// `names` are the unit and its wrapper. The units in their Also= stay as they are.
Result<Done> enable_kept_unit(std::string const& unit, std::vector<std::string> const& names);
// Disables the unit, and removes the copy of the drop-in. It is false if there was no copy. systemd has to reload afterwards.
Result<bool> release_kept_unit(std::string const& unit, std::string const& drop_in);
// The worker releases a unit a moment after its resource has left the configuration.
Result<Done> await_release_of_kept_unit(std::string const& unit);

}  // namespace clusterd::os
