// The steps of `remove --hand-back`. The point of no return is the removal of the resource.
#pragma once

#include "clusterd/operations/procedures/runner.hpp"
#include "clusterd/wire/actions/databases.hpp"

namespace clusterd::procedures {

// What only the first run needs.
struct HandBackMeans {
    std::string active = {}, proposed = {};  // The configurations.
    Texts removed = {};
};

// Throws Stop if there is none.
NodeIndex node_with_all_writes(Status const& status, std::string const& resource);
Procedure hand_back_procedure(DatabaseHandBack const& plan, HandBackMeans const& means = {});

}  // namespace clusterd::procedures
