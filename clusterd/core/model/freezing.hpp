// Which groups are frozen at the end of a permit, and not killed (protocol.md, "Freezing").
#pragma once

#include "clusterd/core/model/decision.hpp"

namespace clusterd {

inline constexpr Duration longest_freeze = std::chrono::minutes(10);
inline constexpr std::size_t most_frozen_resources = 256;  // Addresses do not count. The guard's table has this size.

// By the configuration alone. They are in the order of the file.
std::vector<GroupSpec const*> freezable_groups(Spec const& spec);

// Whether the decision leaves the group on `node`, with data that is current there.
bool stays_on(GroupSpec const& group, Decision const& decision, NodeIndex node);

}  // namespace clusterd
