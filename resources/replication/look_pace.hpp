// Decides when a driver reads its server's state. Each look costs the server several queries, so a calm pair is read less often.
#pragma once

#include "clusterd/core/model/copies.hpp"
#include "resources/replication/copy_stamps.hpp"

#include <utility>

namespace clusterd {

class LookPace {
public:
    // `max_loss` is 0 if commits wait for the replica. Otherwise the primary's samples keep the gate open, so they cannot be rare.
    explicit LookPace(Duration max_loss) : max_loss_(max_loss) {}

    // Something has happened, or the core waits for something.
    void disturb(Instant now) { calm_from_ = now + calm_after; }

    void looked(Instant now, CopyState const& state, CopyProgress const& progress) {
        bool const is_primary = state.role == CopyRole::primary;
        if (!(is_primary ? state.acknowledged.has_value() : state.streaming)) disturb(now);
        if (std::exchange(changes_, progress.changes) != progress.changes) idle_from_ = now + idle_after;
        bool const is_idle =
            now >= idle_from_ && !progress.orders.empty() && (!is_primary || state.acknowledged == state.position.offset);
        if (max_loss_ == Duration{0})
            next_look_ = now + (is_idle ? idle_pace : calm_pace);
        else if (is_primary)
            next_look_ = is_idle ? now + std::min(idle_pace, max_loss_ / 2 - time_for_mark) : now;
        else
            next_look_ = now + calm_pace;
    }

    // The view shows the other node's troubles and the operator's orders.
    bool is_due(Instant now, CopyView view) {
        if (view.peer) view.peer->attributes.erase(copy_stamps_key);  // They change with ordinary writes.
        if (std::exchange(view_, std::move(view)) != view_) disturb(now);
        return now < calm_from_ || now >= next_look_;
    }

private:
    static constexpr Duration calm_after = std::chrono::seconds(2);
    static constexpr Duration time_for_mark = std::chrono::milliseconds(400);  // A stall is noticed after half of max-loss.
    static constexpr Duration calm_pace = std::chrono::milliseconds(450);
    static constexpr Duration idle_after = std::chrono::seconds(10), idle_pace = std::chrono::seconds(3);

    Duration const max_loss_;
    std::uint64_t changes_ = 0;
    Instant idle_from_ = long_ago;
    CopyView view_;
    Instant calm_from_ = forever;
    Instant next_look_ = long_ago;
};

}  // namespace clusterd
