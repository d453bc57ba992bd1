// Rolls back a configuration that was applied with --confirm and not confirmed in time. It runs on the leader.
//
// The decision holds the deadline as wall-clock time, so that a new leader knows it too. Setting the clock back cannot make the
// trial longer than was asked for.
#pragma once

#include "clusterd/core/model/events.hpp"

namespace clusterd {

class RollbackTimer {
public:
    Instant next_wakeup() const { return due_; }
    // `decision` is the one that the next decision will be built on. It may be null.
    void advance(Now now, Decision const* decision, Effects& out);
    void stop() { *this = {}; }

private:
    Hash config_{};  // The configuration on trial.
    Instant due_ = forever;
    bool reported_ = false;
};

}  // namespace clusterd
