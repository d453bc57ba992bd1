// The health-agent interface: one check, run once. Scheduling, counting and consequences are elsewhere (host, core).
//
// ok, degraded (shown, moves nothing), failed, unknown (could not be run: never taken as ok). A check may block until `deadline`.
// docs/internals/adding-a-type.md shows how to add a check.
#pragma once

#include "clusterd/core/model/report.hpp"
#include "clusterd/core/model/spec.hpp"

#include <memory>
#include <string>

namespace clusterd {

class GuardClient;
class GuardEvents;

class Agent {
public:
    virtual ~Agent() = default;
    virtual CheckOutcome check(Instant deadline) = 0;
};

using AgentPtr = std::unique_ptr<Agent>;
// Never null. `events`: exits of the programs that checks start (clusterd/platform/guard/guard_events.hpp).
AgentPtr make_agent(HealthSpec const& health, ResourceSpec const& resource, GuardClient& guard, GuardEvents& events);

}  // namespace clusterd
