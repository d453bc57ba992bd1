// When the owner of all groups needs no third vote (protocol.md, "The last node").
#pragma once

#include "clusterd/core/model/decision.hpp"

namespace clusterd {

// The first group that `peer` owns or could take over, or null.
GroupSpec const* group_open_to(Decision const& decision, NodeIndex peer);

// No group is open to `peer`, and a mark is the reason for at least one. The third vote protects nothing then.
bool marks_bar(Decision const& decision, NodeIndex peer);

// The owner has become the last node by this decision, or is about to. Whatever `peer` has stored, it must not claim the disk.
bool takes_vote_of(Decision const& decision, NodeIndex peer);

}  // namespace clusterd
