// The owner's promise for one copied directory: unless the peer's copy is marked as outdated, it lacks at most `max-loss` of
// writes while the services run, and none after they have stopped. This class has no side effects.
#pragma once

#include "clusterd/core/model/time.hpp"

#include <set>
#include <string>

namespace clusterd::copying {

// `mark` is always the name of the decision's mark on the peer's copy, or null.
class LossBound {
public:
    explicit LossBound(Duration max_loss) : max_loss_(max_loss) {}

    void set_limit(Duration max_loss) { max_loss_ = max_loss; }
    // Nothing is known about the peer's copy.
    void forget() { stored_ = long_ago; }
    void peer_has_stored(Instant moment);
    // A new worker learns from the driver how long the previous worker's lease lasts.
    void inherit_lease(Instant end) { peer_has_stored(end - max_loss_); }
    Instant stored_moment() const { return stored_; }

    // The services may write until then.
    Instant lease_end(Instant now, std::string const* mark) const;
    // It leaves a third of the limit for the mark's decision.
    Instant mark_due() const { return stored_ + max_loss_ * 2 / 3; }
    // Nothing reaches a stalled disk, so that time does not count, and the last third of the limit is still left afterwards.
    Instant lease_end_in_stall(Instant now, Instant since) const { return since <= mark_due() ? now + max_loss_ / 3 : long_ago; }
    bool is_covered_by(std::string const* mark) const { return mark != nullptr && own_marks_.contains(*mark); }
    void mark_requested(std::string mark) { own_marks_.insert(std::move(mark)); }

    // Whether the peer's newest moment is recent enough to end its mark while the services run.
    bool peer_has_caught_up(Instant now) const { return now - stored_ < max_loss_ / 3; }
    // The leader may withdraw the mark long before this node learns of it, so only a new mark counts from now on.
    void withdrawal_requested() { own_marks_.clear(); }

private:
    Duration max_loss_;
    Instant stored_ = long_ago;
    std::set<std::string> own_marks_;  // A mark of an earlier worker may be about to be withdrawn too.
};

}  // namespace clusterd::copying
