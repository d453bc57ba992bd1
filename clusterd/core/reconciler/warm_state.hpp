// The part that a resource plays while its group moves. A warm resource (model/warm.hpp) starts on the next owner ahead of its
// group, and the group keeps running on the present owner until then.
#pragma once

#include "clusterd/core/model/invariant.hpp"

#include <cstdint>
#include <utility>

namespace clusterd {

enum class WarmPhase : std::uint8_t {
    with_group,    // The resource runs if and where its group does.
    ahead,         // The group is moving to this node, and the resource is wanted before it arrives.
    failed_ahead,  // The early start failed. The resource starts when the group has arrived.
    staying,       // The group is moving away, and the resource keeps running until the peer has warmed up.
    finishing,     // The group has moved away, and the resource serves the connections that are still open.
};

class WarmState {
public:
    void configure(bool warm) { warm_ = warm; }

    void group_is_arriving() {
        if (phase_ != WarmPhase::failed_ahead) phase_ = warm_ ? WarmPhase::ahead : WarmPhase::with_group;
    }
    void stay_for_peer() { phase_ = WarmPhase::staying; }
    void stay_for_connections() { phase_ = WarmPhase::finishing; }
    void follow_group() { phase_ = WarmPhase::with_group; }
    void early_start_failed() { phase_ = WarmPhase::failed_ahead; }

    void start_ordered() { start_was_early_ = ahead(); }
    void start_ended() { start_was_early_ = false; }
    // Returns whether the failure belongs to an early start. The group may have arrived while that start was in progress.
    [[nodiscard]] bool take_failure() { return ahead() || std::exchange(start_was_early_, false); }

    // The resource can run without the addresses that it depends on.
    [[nodiscard]] bool is_warm() const { return warm_; }
    [[nodiscard]] bool ahead() const { return phase_ == WarmPhase::ahead; }
    [[nodiscard]] bool failed_ahead() const { return phase_ == WarmPhase::failed_ahead; }
    [[nodiscard]] bool staying() const { return phase_ == WarmPhase::staying || finishing(); }
    [[nodiscard]] bool finishing() const { return phase_ == WarmPhase::finishing; }

    [[nodiscard]] BrokenInvariant broken_invariant() const {
        CLUSTERD_INVARIANT(warm_ || !(ahead() || failed_ahead() || start_was_early_));
        return nullptr;
    }

private:
    bool warm_ = false;
    WarmPhase phase_ = WarmPhase::with_group;
    bool start_was_early_ = false;  // This outlasts the phase `ahead`, so it is not a phase itself.
};

}  // namespace clusterd
