// What was known about a resource when it failed. The text is recorded with the event, for `clusterctl why`.
#pragma once

#include "clusterd/core/reconciler/health_counter.hpp"
#include "clusterd/core/reconciler/restart_policy.hpp"

#include <string>

namespace clusterd {

std::string failure_evidence(Instant now, ResourceSpec const& spec, ResourceState state, HealthCounter const& health,
                             RestartPolicy const& restarts);

}  // namespace clusterd
