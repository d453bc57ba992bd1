// Counts this node's results of one group's checks. The checks run on both nodes, whether or not the group runs here.
#pragma once

#include "clusterd/core/model/report.hpp"
#include "clusterd/core/model/spec.hpp"

#include <vector>

namespace clusterd {

class GroupChecks {
public:
    // What the group is doing on this node. `arriving` lasts from the decision to move the group here until it has started.
    enum class Presence : std::uint8_t { absent, arriving, present };

    // A check whose configuration is unchanged keeps its history.
    void configure(GroupSpec const& group);
    // Returns whether the state of the check has changed.
    bool record(Now now, std::size_t index, Health result, std::string const& message);
    // A check may pass only where the group runs. A check that does not pass when the group arrives is therefore `settling`:
    // its failure does not count until it has passed once, or until it has had enough time to pass.
    void observe(Instant now, Presence presence);
    // For a forecast. The results never change, and a settling check never times out.
    void assume(std::vector<GroupCheckReport> const& results);

    [[nodiscard]] bool assumed() const { return assumed_; }
    [[nodiscard]] std::vector<GroupCheckReport> const& results() const { return results_; }
    [[nodiscard]] Instant next_wakeup() const;

private:
    struct Counter {
        GroupCheckSpec spec;
        int passes = 0;  // These three count results in a row.
        int failures = 0;
        int unknowns = 0;
        bool must_rise = false;  // The check has been failing since it last passed.
    };
    static CheckState count(Counter& counter, CheckState state, Health result);
    [[nodiscard]] Instant settles_at(std::size_t index) const;

    std::vector<Counter> counters_;
    std::vector<GroupCheckReport> results_;
    Duration start_hooks_take_{0};
    Presence presence_ = Presence::absent;
    Instant arrived_ = long_ago;
    bool assumed_ = false;
};

}  // namespace clusterd
