// What the worker publishes about itself in the guard's shared memory, and its status line for systemd. The guard and the next
// worker read it. The permit is in the same memory, but only Enforcement writes it.
#pragma once

#include "clusterd/core/node/node.hpp"
#include "clusterd/platform/guard/client.hpp"
#include "clusterd/platform/guard/shared.hpp"
#include "clusterd/programs/worker/permit/pending_stops.hpp"

#include <functional>
#include <optional>

namespace clusterd {

class GuardState {
public:
    // If `shared` is null, nothing is published.
    GuardState(GuardClient& guard, guard::Shared* shared, std::function<void(Role)> role_changed);

    // Must be called after each step of the core and before its effects, so that a crash is no worse than a freeze.
    void publish_step(Node const& node);
    void publish_timing(Timing const& timing);

    void action_began(effect::ResourceAction const& action, Instant now) { pending_stops_.begun(action, now); }
    void action_ended(std::uint64_t action) { pending_stops_.ended(action); }
    void publish_stop_deadline();

    bool is_shared() const { return shared_ != nullptr; }
    // The next worker starts as a new incarnation.
    void forget_resume_state();
    std::uint32_t worker_starts() const { return shared_ != nullptr ? shared_->worker_starts.load() : 0; }
    std::uint32_t emergency_stops() const { return shared_ != nullptr ? shared_->emergency_stops.load() : 0; }

private:
    GuardClient& guard_;
    guard::Shared* shared_;
    std::function<void(Role)> role_changed_;
    std::optional<Role> published_role_;
    PendingStops pending_stops_;
};

}  // namespace clusterd
