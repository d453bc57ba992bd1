// The steps of `add service`, and of any other addition that copies files.
#pragma once

#include "clusterd/operations/procedures/runner.hpp"
#include "clusterd/wire/actions/additions.hpp"

namespace clusterd::procedures {

// `apply` gives the cluster the new configuration.
Procedure addition_procedure(ResourceAddition const& plan, std::function<void(MachinePair&)> apply = {});

}  // namespace clusterd::procedures
