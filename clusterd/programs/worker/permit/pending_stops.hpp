// The stop actions that are in progress. While one is within its offline-timeout, the guard does not cut a shutdown short.
#pragma once

#include "clusterd/core/model/events.hpp"

#include <cstdint>
#include <map>
#include <set>

namespace clusterd {

class PendingStops {
public:
    void begun(effect::ResourceAction const& action, Instant now) {
        if (action.kind != ActionKind::stop && action.kind != ActionKind::stop_copy) return;
        // The agent host's own deadline ends a patient stop.
        auto const deadline =
            (now + action.timeout + std::chrono::hours(action.patient ? 24 : 0) - Instant{}) / std::chrono::seconds(1) + 1;
        by_action_[action.action] = deadlines_.insert(static_cast<std::uint32_t>(deadline));
    }

    void ended(std::uint64_t action) {
        auto const found = by_action_.find(action);
        if (found == by_action_.end()) return;
        deadlines_.erase(found->second);
        by_action_.erase(found);
    }

    // In seconds of CLOCK_BOOTTIME, or 0 if no stop is in progress.
    std::uint32_t last_deadline() const { return deadlines_.empty() ? 0 : *deadlines_.rbegin(); }

private:
    std::multiset<std::uint32_t> deadlines_;
    std::map<std::uint64_t, std::multiset<std::uint32_t>::iterator> by_action_;
};

}  // namespace clusterd
