// Adds to the failures of a health check whether a server that has just started is working, for the rule that outages add up.
#pragma once

#include "agents/agent.hpp"

namespace clusterd {

// The worker asks for that with the attribute `tells-activity`.
bool tells_activity(HealthSpec const& check);

// Returns `plain` itself if the worker has not asked.
AgentPtr with_start_activity(AgentPtr plain, HealthSpec const& check, ResourceSpec const& resource, GuardClient& guard);

}  // namespace clusterd
