// Decides when a driver reads its server's state. Each look costs the server several queries, so a calm pair is read less often.
#pragma once

#include "clusterd/core/model/copies.hpp"
#include "resources/replication/copy_stamps.hpp"

#include <utility>

namespace clusterd {

class LookPace {
public:
    // With a bounded loss, the primary's samples keep the gate open, so they cannot be rare.
    explicit LookPace(bool loss_is_bounded) : loss_is_bounded_(loss_is_bounded) {}

    // Something has happened, or the core waits for something.
    void disturb(Instant now) { calm_from_ = now + calm_after; }

    void looked(Instant now, CopyState const& state) {
        bool const in_step = state.role == CopyRole::primary ? state.acknowledged && !loss_is_bounded_ : state.streaming;
        if (!in_step) disturb(now);
        last_look_ = now;
    }

    // The view shows the other node's troubles and the operator's orders.
    bool is_due(Instant now, CopyView view) {
        if (view.peer) view.peer->attributes.erase(copy_stamps_key);  // They change with ordinary writes.
        if (std::exchange(view_, std::move(view)) != view_) disturb(now);
        return now < calm_from_ || now >= last_look_ + calm_pace;
    }

private:
    static constexpr Duration calm_after = std::chrono::seconds(2);
    static constexpr Duration calm_pace = std::chrono::milliseconds(450);

    bool const loss_is_bounded_;
    CopyView view_;
    Instant calm_from_ = forever;
    Instant last_look_ = long_ago;
};

}  // namespace clusterd
