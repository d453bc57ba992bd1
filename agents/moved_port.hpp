// A check's port is only a guess about a service. It does not fail one that was reconfigured, and now serves other ports.
#pragma once

#include "agents/agent.hpp"
#include "clusterd/platform/os/changed_files.hpp"

#include <optional>

namespace clusterd {

class MovedPort {
public:
    MovedPort(HealthSpec const& check, ResourceSpec const& resource, GuardClient& guard);
    // Returns `outcome`, or a warning in place of a failure.
    CheckOutcome review(int port, CheckOutcome outcome);

private:
    std::string const resource_, unit_;
    GuardClient& guard_;
    Instant const began_;
    std::vector<std::string> settings_;
    std::optional<os::WallTime> first_pass_;
    bool was_reconfigured_ = false;
};

}  // namespace clusterd
