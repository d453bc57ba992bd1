// Performs a step of wire/database_step.hpp on this machine. Setup's helper and the job "adoption" both use it.
#pragma once

#include "clusterd/wire/database_step.hpp"

namespace clusterd::machine {

// DATA.before-TIME
std::string name_for_old_data(std::string const& data);

// It blocks, and throws std::runtime_error if it fails.
DatabaseReply perform_database_request(DatabaseRequest const& request);
// Takes a DatabaseRequest and returns a DatabaseReply, both as JSON. It blocks.
std::string perform_database_step(std::string const& json);

}  // namespace clusterd::machine
