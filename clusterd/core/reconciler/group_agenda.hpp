// Which groups the reconciler must examine and report, and when.
//
// A node takes a step at every heartbeat and may have thousands of groups, so a step examines only the groups that are due. A group
// is identified by its place in the configuration.
#pragma once

#include "clusterd/core/model/invariant.hpp"
#include "clusterd/core/model/time.hpp"

#include <map>
#include <set>
#include <utility>
#include <vector>

namespace clusterd {

class GroupAgenda {
public:
    using Places = std::set<std::size_t>;

    // There is a new configuration with so many groups. All of them are due.
    void reset(std::size_t groups);

    // The group is examined in the next round, and reported after that.
    void make_due(std::size_t place) { due_.insert(place); }
    // As make_due(), but the group is reported even if no round comes first, as during an emergency stop.
    void mark_changed(std::size_t place);
    void mark_all_changed();
    // A watched group is examined in every round, because it depends on the peer's report.
    void set_watched(std::size_t place, bool watched);
    // At `wakeup` the node must take a step for this group. At `expiry` only a counter changes, which can wait for the next step.
    void schedule(std::size_t place, Instant wakeup, Instant expiry);

    // Adds the watched groups, and those whose time has come, to due().
    void begin_round(Instant now);
    [[nodiscard]] Places const& due() const { return due_; }
    // The groups in `again` are due in the next round too.
    void finish_round(Places again);

    [[nodiscard]] Places take_unreported() { return std::exchange(unreported_, {}); }
    // Only the groups that wait for a time are listed.
    [[nodiscard]] std::map<std::size_t, Instant> const& wakeups() const { return wakeups_; }

    [[nodiscard]] BrokenInvariant broken_invariant() const;

private:
    Places due_;
    Places watched_;
    Places unreported_;
    std::map<std::size_t, Instant> wakeups_;
    std::vector<Instant> due_at_;  // For each group, the earlier of its wakeup and its expiry.
    Instant earliest_ = long_ago;  // No entry of `due_at_` is earlier, unless that group is due already.
};

}  // namespace clusterd
