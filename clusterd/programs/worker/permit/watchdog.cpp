#include "clusterd/programs/worker/permit/watchdog.hpp"

#include "clusterd/core/model/catalogue.hpp"

#include <utility>

namespace clusterd {

Watchdog::Watchdog(GuardClient& guard, std::function<void(Reason const&)> warn) : guard_(guard), warn_(std::move(warn)) {}

void Watchdog::configure(WatchdogSpec const& wanted) {
    if (requested_ == wanted) return;
    requested_ = wanted;
    state_ = wanted.device.empty() ? State::off : State::arming;
    guard_.watchdog(wanted.device, static_cast<int>(wanted.timeout / std::chrono::seconds(1)));
}

void Watchdog::guard_reported(GuardEvent const& result) {
    if (!requested_ || result.device != requested_->device) return;  // The result belongs to an earlier request.
    if (result.seconds <= 0) {
        state_ = State::failed;
        failure_ = reasons::watchdog_not_armed(result.message);
        return warn_(failure_);
    }
    state_ = State::armed;
    timeout_ = std::chrono::seconds(result.seconds);
    if (!result.message.empty()) warn_(reasons::watchdog_armed_with_warning(result.message));
}

std::string Watchdog::problem() const {
    if (state_ == State::arming) return "the watchdog is not armed yet: " + device() + " has not responded";
    return state_ == State::failed ? text_of(failure_) : "";
}

}  // namespace clusterd
