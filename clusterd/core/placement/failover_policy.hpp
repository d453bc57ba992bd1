// When a group may fail over because one of its resources has failed, and why a group stays where it is.
#pragma once

#include "clusterd/core/placement/planner.hpp"

namespace clusterd {

inline constexpr std::int64_t no_more_failovers = INT64_MAX;
inline constexpr Duration first_failover_delay = std::chrono::seconds(10);  // It doubles with each further failover.
inline constexpr Duration longest_failover_delay = std::chrono::minutes(10);
inline constexpr std::size_t backoff_ledger_size = 16;  // Enough entries to reach the longest delay.

// The wall-clock time in ms from which the next failover is allowed: 0 for now, or no_more_failovers.
std::int64_t next_failover_ms(GroupSpec const& group, GroupDecision const& decision);

// The owner asks for the group to be moved, and the group's limit or back-off allows that now.
bool may_fail_over(GroupSpec const& group, GroupDecision const& decision, Report const& owner, std::int64_t wall_ms);

// Sentences for `status` on why the group does not fail over or fail back. Empty if there is nothing to explain.
std::string placement_note(PlanView const& view, Decision const& decision, GroupSpec const& group);

}  // namespace clusterd
