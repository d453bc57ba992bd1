// The attribute `patience` of a health check: a service that is slow, or busy with others, has not failed
// (docs/reference/health-checks.md).
#pragma once

#include "agents/agent.hpp"

namespace clusterd {

// It is zero if the check has none.
Duration patience_of(HealthSpec const& check);
// The longest time that one run of the check may take.
Duration longest_run_of(HealthSpec const& check);

// Returns `plain` itself if the check has no patience. Until `suspect_until`, an idle server gets only a part of the patience.
AgentPtr with_patience(AgentPtr plain, HealthSpec const& check, ResourceSpec const& resource, GuardClient& guard,
                       Instant suspect_until = long_ago);

}  // namespace clusterd
