// Runs a profile's <prepare> program. The calls block, and throw Stop.
#pragma once

#include "clusterd/features/protect/machine/facts.hpp"

namespace clusterd::applications {

// It changes nothing. `unit` is the one whose profile names the program.
Preparation plan_preparation(std::string const& program, std::string const& unit, ProtectOptions const& requested);

void apply_settings(std::vector<ServerSetting> const& settings, std::string const& group, std::string const& address);

}  // namespace clusterd::applications
