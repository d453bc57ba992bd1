// Asks the peer whether it can store decisions, before a node that cannot do so steps down in its favour.
//
// Both nodes may have lost the same storage. In that case the resources that run here should keep running.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/invariant.hpp"

#include <algorithm>

namespace clusterd {

class PeerStoreCheck {
public:
    static constexpr Duration ask_interval = std::chrono::seconds(1);

    bool has_asked() const { return asked_at_ != long_ago; }
    void note_answer(Now now) { answered_at_ = now.mono; }
    void reset() { *this = {}; }

    // Call this in every round while a group is kept offline. Returns true once the peer is known to be able to take over.
    bool confirms(Now now, Duration timeout, Effects& out) {
        needed_since_ = std::min(needed_since_, now.mono);
        if (now.mono - needed_since_ < timeout) return false;  // A restart of the group may be in progress.
        // An answer expires, because writing the last decision to the quorum disk may take long.
        bool const answered = has_asked() && answered_at_ >= asked_at_ && now.mono - answered_at_ < timeout;
        // If the nodes share their storage and it has come back, this node notices that within the interval.
        if (answered) return now.mono - answered_at_ >= ask_interval;
        if (now.mono - asked_at_ >= ask_interval) {
            asked_at_ = now.mono;
            out.push_back(effect::Say{Word::do_you_store});
        }
        return false;
    }

    BrokenInvariant broken_invariant() const {
        CLUSTERD_INVARIANT(!has_asked() || needed_since_ <= asked_at_);
        return nullptr;
    }

private:
    Instant needed_since_ = forever;
    Instant asked_at_ = long_ago;
    Instant answered_at_ = long_ago;
};

}  // namespace clusterd
