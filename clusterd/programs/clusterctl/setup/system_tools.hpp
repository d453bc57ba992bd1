// The few ways in which the helper uses systemd and clusterctl. Each function throws Stop if it fails.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"

#include <map>

namespace clusterd::tool::setup {

template <class Value>
Value value_or_stop(Result<Value> result, int code = exit_failed) {
    if (!result) throw Stop{code, result.error()};
    return std::move(*result);
}

std::string run_systemctl(std::vector<std::string> arguments);

// `names` is a list with commas. A property that the unit does not have is empty.
std::map<std::string, std::string> unit_properties(std::string const& unit, std::string const& names);

// The path of this program.
std::string own_program();

// The command line `clusterctl --json ARGUMENTS`, and the error that such a command has printed.
std::vector<std::string> clusterctl_command(std::vector<std::string> arguments);
Stop clusterctl_failure(std::string_view errors, std::string const& otherwise);

// Runs that command, and returns its output.
std::string run_clusterctl(std::vector<std::string> arguments, std::string_view input = {});

}  // namespace clusterd::tool::setup
