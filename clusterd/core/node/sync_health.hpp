// Whether the sync channel works. A connection alone does not prove that: if full-size packets do not pass, the channel connects
// again and again, and breaks as soon as it is used.
#pragma once

#include "clusterd/core/model/events.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

class SyncHealth {
public:
    explicit SyncHealth(Now started) : last_useful_(started.mono) {}

    bool connected() const { return connected_; }
    bool works() const { return connected_ && brief_sessions_ < brief_session_limit; }
    // When a long session last ended or a new decision last passed. Before either, it is the start of this process.
    Instant last_useful() const { return last_useful_; }

    void connect(Now now) {
        connected_ = true;
        connected_at_ = now.mono;
    }

    void disconnect(Now now, Timing const& timing) {
        bool const brief = is_brief(now, timing);
        brief_sessions_ = brief ? brief_sessions_ + 1 : 0;
        if (!brief) last_useful_ = now.mono;
        connected_ = false;
    }

    void advance(Now now, Timing const& timing) {
        if (connected_ && !is_brief(now, timing)) brief_sessions_ = 0;
    }

    // Only a newer decision proves that the channel works. Each new session repeats the last acknowledgement, which is small
    // enough to pass any MTU.
    void note_message(Now now, SyncMessage const& message) {
        auto const* const receipt = std::get_if<sync::DecisionStored>(&message);
        bool const new_receipt = receipt && receipt->id != std::exchange(last_receipt_, receipt->id);
        if (!new_receipt && !std::holds_alternative<sync::StoreDecision>(message)) return;
        brief_sessions_ = 0;
        last_useful_ = now.mono;
    }

private:
    static constexpr int brief_session_limit = 3;

    bool is_brief(Now now, Timing const& timing) const {
        return now.mono - connected_at_ < std::max<Duration>(std::chrono::seconds(3), 5 * timing.suspect);
    }

    bool connected_ = false;
    Instant connected_at_ = long_ago;
    int brief_sessions_ = 0;  // Consecutive sessions that broke soon after they began.
    Instant last_useful_;
    DecisionId last_receipt_;
};

}  // namespace clusterd
