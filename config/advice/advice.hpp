// Warnings about a valid configuration that probably does not do what its author expects. `clusterctl check`, `plan` and `apply`
// print them. Pure: what needs a look at the machine is in clusterctl.
#pragma once

#include "config/parse.hpp"

namespace clusterd {

std::vector<Problem> advice_on(Spec const& spec);

// The warning for an <ocf> resource whose workload is still there when its node's permit has expired, unless the configuration
// deals with that (ocf_classes.cpp).
std::optional<std::string> ocf_outlives_permit(GroupSpec const& group, ResourceSpec const& resource);

// Whether data could be damaged if this <ocf> resource ran on both nodes.
bool ocf_writes_shared_data(ResourceSpec const& resource);

// An agent that offers promotion, but whose parameters select its mode without replication, in which it needs none.
bool ocf_runs_standalone(ResourceSpec const& resource);

}  // namespace clusterd
