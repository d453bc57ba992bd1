// Starts and stops units in the sandbox, and notes the files that they use. features/protect/machine/sandboxed_start.hpp is the
// caller.
#pragma once

#include <string>

namespace clusterd::trial {

// `units` and `hidden` are lists in JSON. It prints a SandboxedStart, and returns the exit code.
int print_sandboxed_start(std::string const& units, std::string const& address, std::string const& hidden);

}  // namespace clusterd::trial
