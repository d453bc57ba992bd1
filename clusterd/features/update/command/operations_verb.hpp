// `clusterctl operations [ID]` and `clusterctl update`.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

#include <cstdint>
#include <set>

namespace clusterd::ops {
struct Operation;
}  // namespace clusterd::ops

namespace clusterd::tool {

void add_operations(Syntax const& app, Options const& options, Chosen& chosen);
void add_update(Syntax const& app, Options const& options, Chosen& chosen);

// The ids of the failovers and moves that recent drills have caused.
std::set<std::string> failovers_of_drills(Options const& options);

// Follows it to its end, unless --no-wait, and prints what clients saw. The progress up to line `shown` is left out.
// Throws Stop unless it succeeds, or is aborted with `abort_expected`.
int show_operation(Options const& options, ops::Operation const& begun, std::int64_t shown = 0, bool abort_expected = false);

}  // namespace clusterd::tool
