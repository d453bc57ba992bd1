// The leader's rules for the copies of replicated resources: which copy is current, and which is marked as outdated.
//
// The nodes ask through their reports (CopyReport), so a lost message or a new leader only causes a delay.
#pragma once

#include "clusterd/core/placement/planner.hpp"

namespace clusterd {

// The decision's entries for one replicated resource.
struct CopyEntries {
    std::optional<CopyRecord> record;
    std::optional<OldCopy> mark;
    bool operator==(CopyEntries const&) const = default;
};
CopyEntries copy_entries(Decision const& decision, std::string const& resource);
void set_copy_entries(Decision& decision, std::string const& resource, CopyEntries entries);

// The entries as they should be. The events that explain a change are appended to `events`.
[[nodiscard]] CopyEntries plan_copies(PlanView const& view, Decision const& decision, GroupSpec const& group,
                                      ResourceSpec const& resource, std::vector<PlannedEvent>& events);

// Forced quorum may have lost marks, so no copy is known to be current. It returns true if the decision has changed.
bool forget_current_copies(Spec const& spec, Decision& decision);

}  // namespace clusterd
