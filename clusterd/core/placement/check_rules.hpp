// The placement rules for the checks of a group and for groups that stay together, and what `status` says about them.
#pragma once

#include "clusterd/core/model/status.hpp"
#include "clusterd/core/placement/planner.hpp"

namespace clusterd {

// These two compare `node` with the other node. Both are false for a group without checks.
bool is_healthier(PlanView const& view, GroupSpec const& group, NodeIndex node);
bool may_be_less_healthy(PlanView const& view, GroupSpec const& group, NodeIndex node);

// These three consider the group and all its companions.
bool failed_recently_on(Spec const& spec, Decision const& decision, GroupSpec const& group, NodeIndex node);
Duration longest_hold(PlanView const& view, GroupSpec const& group);
// The penalties of both nodes, and the messages of the checks that fail on `owner`.
std::string check_evidence(PlanView const& view, GroupSpec const& group, NodeIndex owner);

// Why the group is not on the healthier node, on its preferred node, or with its companions. Often there is no reason.
Reason check_note(PlanView const& view, Decision const& decision, GroupSpec const& group);
std::vector<GroupCheckStatus> check_status(GroupSpec const& group, std::array<Report const*, 2> const& reports);
// For a forecast that ends with `decision`: the groups whose checks could move them again.
std::vector<std::string> check_remarks(Spec const& spec, Decision const& decision, std::array<Report const*, 2> const& reports);

}  // namespace clusterd
