// Finds lasting packet loss from the heartbeats. They have no numbers, so the receiver collects the gaps between their times, and
// the sender says in which of those it has sent one. A sender that was merely slow thus raises no warning. Pure.
#pragma once

#include "clusterd/features/standby/model/messages/client_survey.hpp"

#include <algorithm>
#include <deque>

namespace clusterd::clients {

// All times are in milliseconds, by the sender's clock.
inline constexpr std::int64_t loss_window_ms = 45'000;

class SentHeartbeats {
public:
    void add(std::int64_t sent) {
        times_.push_back(sent);
        while (times_.front() < sent - loss_window_ms) times_.pop_front();
    }

    HeartbeatGaps with_losses(HeartbeatGaps all) const {
        std::erase_if(all.gaps, [this](HeartbeatGap const& gap) {
            auto const next = std::ranges::upper_bound(times_, gap.after_ms);
            return next == times_.end() || *next >= gap.before_ms;
        });
        return all;
    }

private:
    std::deque<std::int64_t> times_;
};

class ReceivedHeartbeats {
public:
    // A long gap is an outage, which has findings of its own.
    void add(std::int64_t sent, std::int64_t interval, bool announces_rest = false) {
        if (sent <= newest_) return;
        std::int64_t const usual = rests_ ? interval * 17 / 8 : interval * 3 / 2;
        rests_ = announces_rest;
        if (sent - newest_ > usual && sent - newest_ < interval * 8) found_.gaps.push_back({newest_, sent});
        newest_ = sent;
        interval_ = interval;
        std::erase_if(found_.gaps, [sent](HeartbeatGap const& gap) { return gap.after_ms < sent - loss_window_ms; });
    }

    HeartbeatGaps const& gaps() const { return found_; }

    // Whether the gaps have affected at least 2 % of the heartbeats for 20 s, and have not stopped.
    bool are_lasting(HeartbeatGaps const& some) const {
        auto const count = std::ssize(some.gaps);
        return count >= 6 && count * interval_ * 50 >= loss_window_ms &&
               some.gaps.back().after_ms - some.gaps.front().after_ms >= 20'000 && newest_ - some.gaps.back().before_ms < 15'000;
    }

private:
    HeartbeatGaps found_;
    std::int64_t newest_ = 0, interval_ = 0;
    bool rests_ = false;
};

}  // namespace clusterd::clients
