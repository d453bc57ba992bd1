// Spreads the actions for thousands of resources over several steps, so that the node can handle heartbeats in between.
//
// When a slice is full, the reconciler still works out what each remaining group needs, but postpones the group's actions. A group
// is identified by its place in the configuration.
#pragma once

#include "clusterd/core/model/time.hpp"

#include <chrono>
#include <cstddef>
#include <limits>
#include <set>

namespace clusterd {

class ActionSlices {
public:
    // Without this call, no slice is ever full.
    void set_limit(std::size_t effects_per_slice) { limit_ = effects_per_slice; }
    [[nodiscard]] std::size_t limit() const { return limit_; }

    // Returns true if a new slice has begun. All rounds of one step have the same time, and so share a slice.
    bool advance(Instant now) {
        if (now < end_) return false;
        end_ = now + length;
        used_ = 0;
        return true;
    }
    void count(std::size_t effects) { used_ += effects; }
    [[nodiscard]] bool is_full() const { return used_ >= limit_; }

    void postpone(std::size_t place) { postponed_.insert(place); }
    void resume(std::size_t place) { postponed_.erase(place); }
    void forget_postponed() { postponed_.clear(); }
    [[nodiscard]] std::set<std::size_t> const& postponed() const { return postponed_; }

    // The end of a slice is in the past only if no round has run since, as during an emergency stop.
    [[nodiscard]] Instant next_wakeup(Instant now) const { return postponed_.empty() || end_ <= now ? forever : end_; }

private:
    static constexpr Duration length = std::chrono::milliseconds(1);

    std::size_t limit_ = std::numeric_limits<std::size_t>::max();
    std::size_t used_ = 0;
    Instant end_ = long_ago;
    std::set<std::size_t> postponed_;
};

}  // namespace clusterd
