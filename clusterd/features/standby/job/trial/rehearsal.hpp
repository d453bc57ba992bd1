// Starts and stops units in the sandbox, and notes the files that they use. features/protect/machine/rehearsal.hpp is the caller.
#pragma once

#include <string>

namespace clusterd::trial {

// `units` and `hidden` are lists in JSON. It prints a RehearsedStart, and returns the exit code.
int print_rehearsal(std::string const& units, std::string const& address, std::string const& hidden);

}  // namespace clusterd::trial
