// How much faster or slower the other node's clock runs than this one's. Every permit rests on both running at nearly the same rate (docs/internals/protocol.md:
// rho), and a clock that is being set right by slewing (chrony may do so by 8 %), or a broken one, doesn't. The worker shows it in status.
//
// Pure. Made of when heartbeats were sent and came: within each window the one that took least counts, and of the changes from window to window the
// middle one, so that neither a busy network nor a machine that was paused for once looks like a rate.
#pragma once

#include "clusterd/core/model/ids.hpp"
#include "clusterd/core/model/time.hpp"

#include <algorithm>
#include <deque>
#include <optional>
#include <vector>

namespace clusterd {

class ClockRate {
public:
    static constexpr Duration window = std::chrono::seconds(10);
    static constexpr std::size_t windows = 6;

    // A heartbeat, sent at `sent` by the clock of the peer's `incarnation`, came at `now`.
    void heard(Incarnation incarnation, Instant sent, Instant now) {
        if (incarnation != incarnation_ || now < began_) *this = {}, incarnation_ = incarnation, began_ = now;
        Duration const behind = now - sent;
        if (now - began_ >= window) {
            if (least_ && last_) changes_.push_back({*least_ - *last_, now - began_});
            if (changes_.size() > windows) changes_.pop_front();
            last_ = least_;
            least_.reset();
            began_ = now;
        }
        least_ = least_ ? std::min(*least_, behind) : behind;
    }

    // Parts in a thousand by which the peer's clock is faster (+) or slower (-); none before it was heard for a minute.
    std::optional<double> permille() const {
        if (changes_.size() < windows) return std::nullopt;
        std::vector<double> rates;
        for (auto const& c : changes_) rates.push_back(-1000.0 * static_cast<double>(c.by.count()) / static_cast<double>(c.within.count()));
        std::sort(rates.begin(), rates.end());
        return (rates[windows / 2 - 1] + rates[windows / 2]) / 2;
    }

private:
    struct Change {
        Duration by, within;
    };
    Incarnation incarnation_ = 0;
    Instant began_ = long_ago;
    std::optional<Duration> least_, last_;
    std::deque<Change> changes_;
};

}  // namespace clusterd
