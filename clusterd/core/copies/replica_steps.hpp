// Keeps a server that is not the primary running, and connected to the right primary or to none.
#pragma once

#include "clusterd/core/copies/situation.hpp"
#include "clusterd/core/model/events.hpp"

namespace clusterd {

class ReplicaSteps {
public:
    // The call that the driver should get now. Ask only while no call is in progress.
    [[nodiscard]] std::optional<ActionKind> next_call(CopySituation const& situation, bool before_promotion);
    void observe(Instant now, CopyState const& state);
    // The time at which next_call() stops holding back a call that it has made before.
    [[nodiscard]] Instant next_wakeup() const { return held_until_; }
    // The server was asked to stop several times, and is still there.
    [[nodiscard]] bool cannot_stop() const;

private:
    // A call that has not had its effect is repeated at growing intervals.
    struct Attempts {
        int count = 0;
        Instant not_before = long_ago;
    };

    std::map<ActionKind, Attempts> attempts_;
    Instant held_until_ = forever;
    Instant running_since_ = forever;
    bool storage_was_ill_ = false;
    bool had_obstacle_ = false;
    bool promotion_was_due_ = false;
};

}  // namespace clusterd
