// Asks the guard to arm the configured watchdog device, and keeps the result. The guard feeds the device. A part of Enforcement.
#pragma once

#include "clusterd/core/model/reason.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/platform/guard/client.hpp"

#include <functional>
#include <optional>
#include <string>

namespace clusterd {

class Watchdog {
public:
    enum class State { off, arming, armed, failed };

    Watchdog(GuardClient& guard, std::function<void(Reason const&)> warn);

    // Goes to `arming`, or to `off` if no device is wanted. Does nothing if the guard has been given these settings already.
    void configure(WatchdogSpec const& wanted);
    // Goes to `armed` or `failed`. A guard that armed the device for an earlier worker reports that again.
    void guard_reported(GuardEvent const& result);

    State state() const { return state_; }
    std::string device() const { return requested_ ? requested_->device : ""; }
    Duration timeout() const { return timeout_; }  // As the device has accepted it. Valid only in the state `armed`.
    std::string problem() const;                   // Empty in the states `off` and `armed`.

private:
    GuardClient& guard_;
    std::function<void(Reason const&)> warn_;
    std::optional<WatchdogSpec> requested_;
    State state_ = State::off;
    Duration timeout_{0};
    Reason failure_;
};

}  // namespace clusterd
