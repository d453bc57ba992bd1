// Starts setup's helper as root on another machine, over one ssh connection. It answers sudo there, and installs a missing package.
#pragma once

#include "clusterd/features/setup/command/remote/starting_helper.hpp"

namespace clusterd::tool::setup {

// Under sudo, root's own ssh settings are tried without prompts, and then those of the caller. The host has passed check_host().
// Throws Stop if the machine is reached, but remains without the package.
StartedHelper start_over_ssh(std::string const& host, ConnectOptions const& options, Dialog const& dialog);

}  // namespace clusterd::tool::setup
