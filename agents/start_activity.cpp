#include "agents/start_activity.hpp"

#include "agents/service_activity.hpp"

#include <utility>

namespace clusterd {
namespace {

class StartingAgent final : public Agent {
public:
    StartingAgent(AgentPtr plain, std::string resource, GuardClient& guard)
        : plain_(std::move(plain)), meter_(std::move(resource), guard) {}

    CheckOutcome check(Instant deadline) override {
        CheckOutcome outcome = plain_->check(deadline);
        has_passed_ = has_passed_ || outcome.result == Health::ok;
        // The end of a hold begins a new start period. A server that has passed before is not starting, however busy it is.
        if (outcome.result == Health::failed && outcome.activity == Activity::unknown)
            outcome.activity = has_passed_ ? Activity::idle : meter_.sample();
        return outcome;
    }

private:
    AgentPtr const plain_;
    WorkMeter meter_;
    bool has_passed_ = false;
};

}  // namespace

bool tells_activity(HealthSpec const& check) {
    return check.attributes.contains("tells-activity");
}

AgentPtr with_start_activity(AgentPtr plain, HealthSpec const& check, ResourceSpec const& resource, GuardClient& guard) {
    if (!tells_activity(check)) return plain;
    return std::make_unique<StartingAgent>(std::move(plain), resource.name, guard);
}

}  // namespace clusterd
