// Performs a step of wire/database_step.hpp on this machine. Setup's helper and the job "adoption" both use it.
#pragma once

#include <string>

namespace clusterd::machine {

// Takes a DatabaseRequest and returns a DatabaseReply, both as JSON. It blocks.
std::string perform_database_step(std::string const& json);

}  // namespace clusterd::machine
