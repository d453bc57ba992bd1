#include "clusterd/programs/worker/api/observations.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

void Observations::see(Instant now, Timing const& timing, Event const& event) {
    if (std::holds_alternative<event::HeartbeatReceived>(event)) {
        if (heard_ == long_ago || now - heard_ >= timing.suspect) heard_since_ = now;
        heard_ = now;
        slot_changes_unheard_ = 0;
    } else if (std::holds_alternative<event::SyncUp>(event)) {
        sync_up_ = true;
    } else if (std::holds_alternative<event::SyncDown>(event)) {
        sync_up_ = false;
        sync_lost_ = now;
    } else if (auto const* read = std::get_if<event::DiskReadDone>(&event)) {
        disk_recovered_ = std::exchange(read_failed_, !read->ok) && read->ok;
        if (read->ok) see_slot(now, read->peer);
    } else if (auto const* cycle = std::get_if<event::CycleDone>(&event)) {
        cycle_failed_ = cycle->ok ? long_ago : now;
        cycle_error_ = cycle->error;
        if (cycle->ok) see_slot(now, cycle->peer);
    }
}

void Observations::see_slot(Instant now, Slot const& slot) {
    Instant const read_before = std::exchange(slot_read_, now);
    if (slot_ == slot) return;
    // After a long time without a read, the change may be old.
    slot_seen_changing_ = slot_.has_value() && now - read_before < std::chrono::seconds(5);
    if (slot_) slot_changes_unheard_ = std::min(slot_changes_unheard_ + 1, 2);
    slot_ = slot;
    slot_since_ = now;
}

Duration Observations::heartbeats_for(Instant now, Timing const& timing) const {
    return heard_ == long_ago || now - heard_ >= timing.suspect ? Duration{0} : now - heard_since_;
}

Duration Observations::sync_down_for(Instant now, Timing const& timing) const {
    if (sync_up_) return Duration{0};
    Duration const heard = heartbeats_for(now, timing);
    return sync_lost_ == long_ago ? heard : std::min(heard, now - sync_lost_);
}

void Observations::complete(Now now, Timing const& timing, Status& status) const {
    bool const readable = status.quorum.state == QuorumState::ok || status.quorum.state == QuorumState::slow;
    if (readable && status.role != Role::joined && cycle_failed_ != long_ago && now.mono - cycle_failed_ < 2 * timing.permit) {
        status.quorum.state = QuorumState::failed;
        status.quorum.message = cycle_error_;
    }
    if (!slot_ || slot_->incarnation == 0) return;
    StatusFacts& facts = status.facts;
    facts.peer_writes_slot = peer_ran_unheard() && now.mono - slot_since_ < timing.permit;
    facts.peer_outlived_links = peer_ran_unheard() && slot_read_ - slot_since_ < timing.permit;
    facts.peer_slot_age_ms = to_ms(now.mono - slot_since_);
    // If the slot was already like this when it was first read, only the peer's own timestamp tells its age.
    if (!slot_seen_changing_ && slot_->wall_ms > 0)
        facts.peer_slot_age_ms = std::max(facts.peer_slot_age_ms, now.wall_ms - slot_->wall_ms);
}

}  // namespace clusterd
