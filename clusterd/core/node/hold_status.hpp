// Shows a group's holds and its pin in the status.
#pragma once

#include "clusterd/core/model/status.hpp"

namespace clusterd {

// `group` has the resources of `spec`, in the same order.
void add_holds_to_status(Now now, GroupSpec const& spec, GroupDecision const& decided, GroupStatus& group, Status& status);

}  // namespace clusterd
