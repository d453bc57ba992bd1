// Gives each change of a group's placement exactly one event that records the decision, its cause and its grounds.
#pragma once

#include "clusterd/core/placement/planner.hpp"

namespace clusterd {

// `events` are the events of the proposal `next`. `base` is null for a cluster's first decision.
void link_placements(PlanView const& view, Decision const* base, Decision const& next, std::vector<PlannedEvent>& events);

}  // namespace clusterd
