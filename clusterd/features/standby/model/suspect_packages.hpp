// Finds the upgrades that may have made a group fail on one node, so that nobody repeats them on the node that still serves. Pure.
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/core/model/finding.hpp"
#include "clusterd/wire/machine_facts.hpp"

namespace clusterd::machine {

// Whether the group's last move was due to its failure on the node of that name.
bool has_failed_on(GroupDecision const& placed, std::string const& node);

struct GroupFailure {
    std::string group;
    NodeIndex node = NodeIndex::a;
    std::int64_t wall_ms = 0;
};

// A package is suspect if the failed node got its version in the week before the failure, and later than the serving node got its
// own. The warning also replaces the advice for those differences in `comparison`.
std::optional<Finding> warn_of_suspect_packages(GroupFailure const& failure, Survey const& failed, Survey const& serving,
                                                Comparison& comparison);

}  // namespace clusterd::machine
