// The few ways in which the helper uses clusterctl. Each function throws Stop if it fails.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool::setup {

using procedures::value_or_stop;

// The path of this program.
std::string own_program();

// The command line `clusterctl --json ARGUMENTS`, and the error that such a command has printed.
std::vector<std::string> clusterctl_command(std::vector<std::string> arguments);
Stop clusterctl_failure(std::string_view errors, std::string const& otherwise);

// Runs that command, and returns its output.
std::string run_clusterctl(std::vector<std::string> arguments, std::string_view input = {});

}  // namespace clusterd::tool::setup
