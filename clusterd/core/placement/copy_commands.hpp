// The commands of `clusterctl copy`: what they change in the decision, and when they are complete.
#pragma once

#include "clusterd/core/placement/operations.hpp"

#include <utility>

namespace clusterd {

// Refuses a command that gives orders to the drivers, until each node that is present has reported its copy.
[[nodiscard]] Reason refusal_without_reports(Spec const& spec, std::array<Report const*, 2> const& reports, bool joined,
                                             Command const& command);
[[nodiscard]] CommandVerdict apply_copy_command(PlanView const& view, Command const& command, Decision& decision);
// The view's decision contains the command.
[[nodiscard]] std::pair<Outcome, Reason> copy_command_outcome(Operations::View const& view, Command const& command);
// Why only an operator's choice of a copy can bring the resource online. It is empty if no choice is needed.
[[nodiscard]] Reason awaited_copy_choice(Operations::View const& view, ResourceSpec const& resource);

}  // namespace clusterd
