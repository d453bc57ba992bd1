// Finds the state of running units that would stay behind in a move. It changes nothing, blocks, needs root, and throws Stop.
#pragma once

#include "clusterd/adapters/applications/plan.hpp"

namespace clusterd::applications {

// Each entry is a path, or the unit of a local database. The units and `group` need not be in `spec` yet.
std::vector<LeftBehind> state_left_behind(Texts const& units, Spec const& spec, std::string const& group);

}  // namespace clusterd::applications
