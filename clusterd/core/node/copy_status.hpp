// The part of the status that describes replicated resources.
#pragma once

#include "clusterd/core/node/node_view.hpp"

namespace clusterd {

// Fills in Status::replicated, and leaves only the marks of mirrors and copied directories in Status::old_copies.
void add_copies_to_status(NodeView const& node, Status& status);

}  // namespace clusterd
