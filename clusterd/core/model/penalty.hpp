// Compares the two nodes by the results of a group's checks, which include the checks of the group's companions.
#pragma once

#include "clusterd/core/model/report.hpp"
#include "clusterd/core/model/spec.hpp"

namespace clusterd {

// A node's penalty is the sum of the weights of its failing checks. Some results are missing or cannot be trusted yet, so the
// penalty is known only within bounds. A group moves only if the comparison holds for every value within those bounds.
struct Penalty {
    int least = 0;
    int most = 0;
    bool pending = false;  // A check has no verdict yet.

    [[nodiscard]] bool certainly_below(Penalty const& other) const { return most < other.least; }
    [[nodiscard]] bool possibly_above(Penalty const& other) const { return most > other.least; }
};

bool has_checks(Spec const& spec, GroupSpec const& group);
// `report` is null for a node that has not reported.
Penalty penalty_of(Spec const& spec, GroupSpec const& group, Report const* report);
// The node's results in the order of GroupSpec::checks. It is null if they are missing, or belong to another configuration.
std::vector<GroupCheckReport> const* check_results(GroupSpec const& group, Report const* report);
// The labels of the checks that fail on the node, separated by commas.
std::string failing_checks(Spec const& spec, GroupSpec const& group, Report const* report);

}  // namespace clusterd
