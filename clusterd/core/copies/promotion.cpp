#include "clusterd/core/copies/promotion.hpp"

#include "clusterd/core/model/copy_backlog.hpp"
#include "clusterd/core/model/copy_work.hpp"

#include <utility>

namespace clusterd {
namespace {

constexpr Duration final_position_patience = std::chrono::seconds(5);
constexpr Duration start_beside_ready_peer = std::chrono::minutes(1);

bool own_copy_is_current(CopySituation const& s) {
    if (s.record == nullptr || s.is_marked()) return false;
    return s.own.id != 0 && s.own.id == s.record->ids[at(s.self)];
}

bool peer_is_ready(CopySituation const& s) {
    return s.peer != nullptr && s.peer->role == CopyRole::replica && s.record != nullptr && s.record->is_current(other(s.self));
}

// Killing the server would only make it begin its recovery again, unless the peer can take over without a loss.
bool recovery_is_worth_waiting_for(CopySituation const& s, bool replays) {
    bool const peer_may_lag = s.resource.replication.mode == ReplicationMode::async || s.resource.traits.acknowledges_early;
    bool const recovers = s.own.role == CopyRole::starting && s.own.attributes.contains(copy_working_key);
    return (recovers && peer_may_lag) || ((recovers || replays) && !peer_is_ready(s));
}

// A replica that is ready does not wait for the whole of a time limit that the user has not chosen.
Duration time_for_server(CopySituation const& s, bool is_starting) {
    bool const hurries =
        is_starting && !s.resource.written.start && !s.resource.traits.agent_replicates && peer_is_ready(s) && !s.peer_is_blocked;
    return hurries ? std::min(s.resource.online_timeout, start_beside_ready_peer) : s.resource.online_timeout;
}

}  // namespace

void Promotion::advance(CopySituation const& situation, bool call_in_progress, MarkNames& names) {
    step_ = step_before_mark(situation, call_in_progress);
    if (step_ == Step::idle) patient_until_ = forever;
    bool const waits_for_server = step_ == Step::needs_server || step_ == Step::needs_unfollow || step_ == Step::needs_replay;
    if (recovery_is_worth_waiting_for(situation, step_ == Step::needs_replay)) server_due_ = forever;
    server_due_ = waits_for_server
                      ? std::min(server_due_, situation.now.mono + time_for_server(situation, step_ == Step::needs_server))
                      : forever;
    if (step_ != Step::needs_mark) return request_.reset();
    if (situation.resource.traits.agent_replicates) {
        step_ = Step::ready;
        return;
    }
    if (!request_) request_ = MarkRequest{names.next(situation.now.mono), MarkCause::promotion};
    if (situation.peer_is_marked() && situation.mark->mark == request_->mark) step_ = Step::ready;
}

Promotion::Step Promotion::step_before_mark(CopySituation const& s, bool call_in_progress) {
    if (!s.promotion_due || !s.may_start || !s.owns) return Step::idle;
    if (s.awaits_adoption() || s.peer_is_undecided()) return Step::needs_choice;
    if (s.own.role != CopyRole::replica) return Step::needs_server;
    if (!own_copy_is_current(s)) return Step::needs_current_copy;
    // A report from before the demotion does not have the final position yet.
    bool const peer_undecided = s.peer == nullptr || s.peer->role == CopyRole::unknown || s.peer_is_primary();
    bool const switchover = s.joined && s.record->last_primary != s.self && s.record->is_current(other(s.self));
    if (switchover && peer_undecided && is_patient(s)) return Step::needs_final_position;
    // The group cannot return to a blocked node, so this is a failover, for which a current copy is enough.
    bool const is_failover = s.peer_is_blocked && !is_patient(s);
    if (switchover && s.lacks_final_position() && !is_failover)
        return is_patient(s) ? Step::needs_final_position : Step::falls_short;
    if (s.own.following || call_in_progress) return Step::needs_unfollow;
    return s.own.attributes.contains(copy_applying_key) ? Step::needs_replay : Step::needs_mark;
}

// The wait lasts as long as the replica makes progress.
bool Promotion::is_patient(CopySituation const& s) {
    if (std::exchange(offset_seen_, s.own.position.offset) != s.own.position.offset || patient_until_ == forever)
        patient_until_ = s.now.mono + final_position_patience;
    return s.now.mono < patient_until_;
}

}  // namespace clusterd
