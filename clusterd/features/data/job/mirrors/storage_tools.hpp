// Runs the programs that manage disks, mirrors and filesystems.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <stdexcept>
#include <string>
#include <vector>

namespace clusterd::mirrors {

template <class Value>
Value value_or_throw(Result<Value> result) {
    if (!result) throw std::runtime_error(result.error());
    return std::move(*result);
}

// Returns the output. An error contains no secret.
Result<std::string> try_tool(std::vector<std::string> const& argv);
// Throws std::runtime_error if the program fails.
void run_tool(std::vector<std::string> const& argv);

}  // namespace clusterd::mirrors
