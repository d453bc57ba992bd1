// A check can notice `systemctl restart` or `stop` before the unit's driver has reported it. That is no failure of the service.
#pragma once

#include "agents/agent.hpp"

namespace clusterd {

class UnitInTransit {
public:
    // The driver must have reported within `patience`.
    UnitInTransit(HealthSpec const& check, ResourceSpec const& resource, Duration patience);
    // Returns `outcome`, or an unknown result in place of a failure.
    CheckOutcome review(CheckOutcome outcome);

private:
    std::string unit_;  // It is empty unless the resource obeys its unit.
    Duration const patience_;
    Instant excused_since_ = forever;
};

}  // namespace clusterd
