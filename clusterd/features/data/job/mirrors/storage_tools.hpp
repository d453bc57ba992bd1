// Runs the programs that manage disks, mirrors and filesystems.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/platform/os/value_or_throw.hpp"
#include "resources/storage/mirror_words.hpp"

#include <string>
#include <vector>

namespace clusterd::mirrors {

using clusterd::value_or_throw;

inline constexpr Duration tool_timeout = std::chrono::minutes(8);

// Returns the output. An error contains no secret.
Result<std::string> try_tool(std::vector<std::string> const& argv);
// Throws std::runtime_error if the program fails.
void run_tool(std::vector<std::string> const& argv);
// A mirror that DRBD does not run has the empty state.
MirrorState state_of_mirror(std::string const& mirror);

}  // namespace clusterd::mirrors
