// The agent of each health check, as config/registry.inc lists them.
#include "agents/agent.hpp"
#include "config/types.hpp"

namespace clusterd {

#define RESOURCE_TYPE(descriptor, factory, readiness)
#define HEALTH_CHECK(descriptor, factory) AgentPtr factory(HealthSpec const&, ResourceSpec const&, GuardClient&, GuardEvents&);
#include "config/registry.inc"
#undef HEALTH_CHECK

namespace {

class Unknown final : public Agent {
public:
    explicit Unknown(std::string type) : type_(std::move(type)) {}
    CheckOutcome check(Instant) override {
        return {Health::unknown,
                "this cluster-agent doesn't know health type " + type_ + "; install the same version of cluster-agent and clusterd"};
    }

private:
    std::string const type_;
};

using AgentFactory = AgentPtr (*)(HealthSpec const&, ResourceSpec const&, GuardClient&, GuardEvents&);
// In the same order as agents().
constexpr AgentFactory agent_factories[] = {
#define HEALTH_CHECK(descriptor, factory) factory,
#include "config/registry.inc"
#undef HEALTH_CHECK
#undef RESOURCE_TYPE
};

}  // namespace

AgentPtr make_agent(HealthSpec const& health, ResourceSpec const& resource, GuardClient& guard, GuardEvents& events) {
    if (TypeInfo const* const info = find_agent(health.type)) return agent_factories[info - agents().data()](health, resource, guard, events);
    return std::make_unique<Unknown>(health.type);
}

}  // namespace clusterd
