// Measures how far a replica is behind its primary in time, from the positions that the primary's driver reports.
#pragma once

#include "clusterd/core/model/copies.hpp"

#include <algorithm>
#include <deque>

namespace clusterd {

class LagMonitor {
public:
    void restart(Instant now) {
        unconfirmed_.clear();
        latest_ = confirmed_ = progress_ = now;
        acknowledged_ = 0;
    }

    // `sampled` is the time just before the driver read the position.
    void observe(Instant sampled, CopyState const& primary) {
        latest_ = sampled;
        if (unconfirmed_.empty()) progress_ = sampled;
        if (unconfirmed_.size() == most_samples) unconfirmed_.pop_front();
        unconfirmed_.push_back({sampled, primary.position.offset});
        if (!primary.acknowledged) return;
        if (*primary.acknowledged != acknowledged_) progress_ = sampled;
        acknowledged_ = *primary.acknowledged;
        for (; !unconfirmed_.empty() && unconfirmed_.front().offset <= acknowledged_; unconfirmed_.pop_front())
            confirmed_ = unconfirmed_.front().taken;
    }

    // The replica has everything that the primary wrote before this time.
    Instant confirmed() const { return confirmed_; }
    // The next two count only up to the latest sample, so a primary that hangs does not make its replica look slow.
    Duration behind() const { return unconfirmed_.empty() ? Duration{0} : latest_ - unconfirmed_.front().taken; }
    Duration without_progress() const { return std::min(behind(), latest_ - progress_); }

private:
    struct Sample {
        Instant taken;
        std::uint64_t offset = 0;
    };
    static constexpr std::size_t most_samples = 4096;

    std::deque<Sample> unconfirmed_;
    Instant latest_ = long_ago;
    Instant confirmed_ = long_ago;
    Instant progress_ = long_ago;
    std::uint64_t acknowledged_ = 0;
};

}  // namespace clusterd
