// Follows the links between a group's decision, its events and its move (EventLinks).
#pragma once

#include "clusterd/programs/clusterctl/text/why_text.hpp"

namespace clusterd::tool {

// Fills in the cause, the chain, the move and the later events. `resource` is null if the whole group is the subject.
void read_record(Known const& known, GroupStatus const& group, ResourceStatus const* resource, Why& why);

}  // namespace clusterd::tool
