// The emergency stop, in which the guard kills or freezes every resource at once, and what it may leave behind.
#pragma once

#include "clusterd/core/model/events.hpp"

#include <utility>

namespace clusterd {

class Emergency {
public:
    explicit Emergency(bool leftovers) : leftovers_(leftovers) {}

    bool in_progress() const { return in_progress_; }
    // The last emergency stop could not prove that everything is gone. Until it can, the guard starts nothing.
    bool leftovers() const { return leftovers_; }
    // The last emergency stop was proven, and the node has had no right to start anything since.
    bool still_holds() const { return still_holds_; }
    void note_right_to_start() { still_holds_ = false; }
    bool was_ordered_for(Instant permit_end) const { return permit_end_ == permit_end; }

    bool kills_all() const { return kills_all_; }  // The stop in progress freezes nothing.

    void order(Reason const& reason, Effects& out) {
        in_progress_ = kills_all_ = true;
        out.push_back(effect::EmergencyStop{text_of(reason)});
    }

    void order_keeping_frozen(Reason const& reason, Effects& out) {
        in_progress_ = true;
        out.push_back(effect::EmergencyStop{text_of(reason), true});
    }

    void order_for(Instant permit_end, Reason const& reason, Effects& out) {
        permit_end_ = permit_end;
        order_keeping_frozen(reason, out);
    }

    // Membership orders emergency stops too. This finds them among the effects from the index `first` on.
    void notice_orders(Effects const& out, std::size_t first) {
        for (std::size_t i = first; i < out.size(); ++i) {
            auto const* const stop = std::get_if<effect::EmergencyStop>(&out[i]);
            if (stop != nullptr) in_progress_ = true;
            if (stop != nullptr && !stop->freezes) kills_all_ = true;
        }
    }

    void finish(bool proven) {
        in_progress_ = kills_all_ = false;
        leftovers_ = !proven;
        still_holds_ = proven;
    }

    // A node with leftovers claims the quorum disk only to admit a peer that lost its store. Returns true when that need ends.
    bool stops_admitting_peer(bool may_claim_disk) {
        bool const admitted = std::exchange(admits_peer_, leftovers_ && may_claim_disk);
        return admitted && !admits_peer_;
    }

private:
    bool in_progress_ = false, kills_all_ = false;
    bool leftovers_;
    bool still_holds_ = false;
    bool admits_peer_ = false;
    Instant permit_end_ = forever;
};

}  // namespace clusterd
