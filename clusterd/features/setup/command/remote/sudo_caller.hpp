// The user who has run this command with sudo.
#pragma once

#include "clusterd/platform/os/child_process.hpp"

namespace clusterd::tool::setup {

// It is empty if root has run the command itself.
std::string sudo_caller();

// Makes the program run as that user, with the user's home and ssh agent.
os::ChildOptions as_sudo_caller(std::vector<std::string> command);

}  // namespace clusterd::tool::setup
