// How the leader records holds and pins in the decision (docs/internals/holds.md).
#pragma once

#include "clusterd/core/placement/planner.hpp"

namespace clusterd {

// The group's entry after what its nodes report, or nothing if that is no change. `id` is that of the decision with `decided`.
std::optional<GroupDecision> plan_holds(PlanView const& view, GroupSpec const& group, GroupDecision const& decided, DecisionId id,
                                        std::vector<PlannedEvent>& events);
// The owner is lost, and this node takes the group.
void take_over_holds(PlanView const& view, GroupSpec const& group, GroupDecision& decided, std::vector<PlannedEvent>& events);

// A resource that the group needs has a hold, so only the loss of a node, a disk or a network moves the group.
bool is_held_in_place(GroupSpec const& group, GroupDecision const& decided);
// Why an operator's command must not move the group, if there is a reason.
Reason objection_to_move(Spec const& spec, GroupSpec const& group, GroupDecision const& decided, bool is_forced);

// Verb::hold. With a database, it stops or starts the server on the node `to`. With a group, it pins that to its owner.
CommandVerdict apply_hold_command(PlanView const& view, Command const& command, Decision& decision);
// `online` ends the hold of the resource that it names, or all holds of a group.
void order_held_starts(ResourceSpec const* resource, GroupDecision& decided);

// An operator who chooses the standby's copy gives up the work on the owner's, so the group may follow that copy.
void end_hold_for_chosen_copy(Spec const& spec, Command const& command, Decision& decision);

}  // namespace clusterd
