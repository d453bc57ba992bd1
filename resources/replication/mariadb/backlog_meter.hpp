// Measures how far a replica's tables are behind its relay log. Unlike ReplayMeter, it counts transactions. Pure.
#pragma once

#include "clusterd/core/model/copy_upkeep.hpp"

#include <algorithm>
#include <deque>

namespace clusterd::mariadb {

class BacklogMeter {
public:
    // Both numbers count transactions.
    void observe(Instant now, std::uint64_t received, std::uint64_t applied) {
        if (applied >= received) *this = {};
        backlog_ = received - std::min(received, applied);
        now_ = now;
        while (!arrivals_.empty() && arrivals_.front().count <= applied) arrivals_.pop_front();
        if (backlog_ != 0 && (arrivals_.empty() || now - arrivals_.back().time >= lag() / 20)) arrivals_.push_back({now, received});
        progress_.push_back({now, applied});
        while (now - progress_.front().time > rate_period) progress_.pop_front();
    }

    [[nodiscard]] Duration lag() const { return arrivals_.empty() ? Duration{0} : now_ - arrivals_.front().time; }
    [[nodiscard]] bool advances() const { return !progress_.empty() && progress_.back().count > progress_.front().count; }

    // Without any progress, the replica is assumed to need as long as the primary did.
    [[nodiscard]] Duration remaining() const {
        if (!advances()) return lag();
        Duration const each =
            (now_ - progress_.front().time) / static_cast<std::int64_t>(progress_.back().count - progress_.front().count);
        return each * static_cast<std::int64_t>(backlog_);
    }

    void describe(std::uint64_t bytes, CopyState& state) const {
        if (lag() < std::chrono::seconds(1)) return;
        auto const in_ms = [](Duration time) {
            return std::to_string(std::chrono::ceil<std::chrono::seconds>(time).count() * 1000);
        };
        state.attributes[replay_bytes_key] = std::to_string(bytes);
        state.attributes[replay_ms_key] = in_ms(remaining());
        state.attributes[replay_lag_ms_key] = in_ms(lag());
    }

private:
    static constexpr Duration rate_period = std::chrono::seconds(5);
    struct Sample {
        Instant time;
        std::uint64_t count = 0;
    };

    std::deque<Sample> arrivals_;
    std::deque<Sample> progress_;
    std::uint64_t backlog_ = 0;
    Instant now_ = long_ago;
};

}  // namespace clusterd::mariadb
