// Reads the facts about one systemd unit of this machine, including the ports and users of its processes.
#pragma once

#include "clusterd/features/setup/command/facts.hpp"

namespace clusterd::tool::setup {

// Throws Stop if systemd does not respond.
UnitFacts inspect_unit(std::string const& unit);

}  // namespace clusterd::tool::setup
