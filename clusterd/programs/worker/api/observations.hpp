// Watches the events that the core receives, and derives the facts for status that need a memory: whether the peer's slot on the
// quorum disk keeps changing, and how long heartbeats have arrived without a sync channel. No decision depends on it.
//
// All of it is measured on this node's monotonic clock, so a wrong wall clock on either node cannot make a dead peer look alive.
#pragma once

#include "clusterd/core/model/status.hpp"

#include <optional>
#include <string>
#include <utility>

namespace clusterd {

class Observations {
public:
    void see(Instant now, Timing const& timing, Event const& event);

    // Sets the facts about the peer's slot. Also marks a disk as failed that can be read but not written.
    void complete(Now now, Timing const& timing, Status& status) const;
    // How long heartbeats have arrived without a pause; zero if none arrive now.
    Duration heartbeats_for(Instant now, Timing const& timing) const;
    // How long the sync channel has been down during that time.
    Duration sync_down_for(Instant now, Timing const& timing) const;
    // The peer has run at some time since its last heartbeat. A single write is no proof: it may be the stop mark.
    bool peer_ran_unheard() const { return slot_changes_unheard_ >= 2; }
    // True once after the quorum disk could be read again.
    bool take_disk_recovery() { return std::exchange(disk_recovered_, false); }

private:
    void see_slot(Instant now, Slot const& slot);

    Instant heard_ = long_ago;
    Instant heard_since_ = long_ago;
    Instant sync_lost_ = long_ago;
    bool sync_up_ = false;
    std::optional<Slot> slot_;
    Instant slot_read_ = long_ago;
    Instant slot_since_ = long_ago;  // The first read that showed the slot as it is now.
    bool slot_seen_changing_ = false;
    int slot_changes_unheard_ = 0;
    Instant cycle_failed_ = long_ago;  // Only if the newest cycle failed.
    std::string cycle_error_;
    bool read_failed_ = false;
    bool disk_recovered_ = false;
};

}  // namespace clusterd
