// Performs a UnitRequest of wire/adopted_server.hpp on this machine.
#pragma once

#include <string>

namespace clusterd::procedures {

// Takes a UnitRequest and returns a UnitReply, both as JSON. It blocks.
std::string perform_unit_step(std::string const& json);

}  // namespace clusterd::procedures
