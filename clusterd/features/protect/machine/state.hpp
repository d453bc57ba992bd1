// Finds the state of running units that would stay behind in a move. It changes nothing, blocks, needs root, and throws Stop.
//
// A plan protects whatever an application could write. A warning needs more: a sign that it does keep something there.
#pragma once

#include "clusterd/features/protect/machine/plan.hpp"

namespace clusterd::applications {

// Each entry is a path, or the unit of a local database. The units and `group` need not be in `spec` yet.
std::vector<LeftBehind> state_left_behind(Texts const& units, Spec const& spec, std::string const& group);

// The same for facts from observe_state().
std::vector<LeftBehind> state_among(Facts const& facts, Spec const& spec, std::string const& group);

// The services that the units start, with their real names. It leaves out a unit that systemd does not know.
Texts services_behind(Texts const& units);

}  // namespace clusterd::applications
