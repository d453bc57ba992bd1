// Delays the failback of a group that keeps leaving a node because of an obstacle, as with a flapping switch port.
// The same delay applies to moves that a group's checks cause.
//
// Such moves are not in the decision's ledger, so the leader remembers them itself. A new leader starts without a delay.
#pragma once

#include "clusterd/core/model/time.hpp"

#include <algorithm>
#include <map>
#include <string>

namespace clusterd {

class FailbackHolds {
public:
    // The first move costs nothing. Each further one within `remembered` doubles the delay.
    void left_for_obstacle(std::string const& group, Instant now) {
        std::erase_if(holds_, [&](auto const& hold) { return now - hold.second.moved > remembered; });
        auto const [it, first] = holds_.try_emplace(group, Hold{now, Duration{0}});
        if (!first) it->second = {now, std::clamp(2 * it->second.delay, shortest, longest)};
    }

    void forget(std::string const& group) { holds_.erase(group); }

    Duration remaining(std::string const& group, Instant now) const {
        auto const it = holds_.find(group);
        return it == holds_.end() ? Duration{0} : std::max(Duration{0}, it->second.moved + it->second.delay - now);
    }

private:
    static constexpr Duration shortest = std::chrono::seconds(10), longest = std::chrono::minutes(10);
    static constexpr Duration remembered = std::chrono::minutes(30);

    struct Hold {
        Instant moved;
        Duration delay;
    };
    std::map<std::string, Hold> holds_;
};

}  // namespace clusterd
