#include "clusterd/core/copies/copy_control.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/copy_proof.hpp"
#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/core/model/copy_work.hpp"

#include <utility>

namespace clusterd {

std::optional<CopyControl::Problem> CopyControl::observe(Now now, event::CopyObserved const& observed) {
    CopyRole const before = std::exchange(state_, observed.state).role;
    replica_.observe(now.mono, state_);
    if (call_ && state_.role != CopyRole::stopped) call_->saw_server = true;
    if (state_.role == CopyRole::primary) synchrony_.observe(observed.sampled, state_);
    if (state_.role != CopyRole::stopped || (call_ && call_->kind == ActionKind::stop_copy)) return std::nullopt;
    if (before == CopyRole::starting) return Problem{reasons::replica_server_did_not_start(state_.message), true};
    if (before == CopyRole::replica && !call_) return Problem{reasons::replica_server_stopped(state_.message)};
    if (before == CopyRole::rebuilding && state_.needs_rebuild) return Problem{reasons::replica_rebuild_failed(state_.message)};
    return std::nullopt;
}

std::optional<CopyControl::Problem> CopyControl::call_ended(Now now, event::CopyCallEnded const& ended) {
    if (!call_ || call_->action != ended.action) return std::nullopt;
    // The server may have exited before the driver's first look.
    bool const ended_unseen = !call_->saw_server && state_.cannot_start;
    ActionKind const kind = std::exchange(call_, std::nullopt)->kind;
    if (kind == ActionKind::wait_on || kind == ActionKind::wait_off)
        synchrony_.call_ended(now.mono, ended.succeeded, state_, names_);
    if (ended.succeeded && kind == ActionKind::start_copy && ended_unseen)
        return Problem{reasons::replica_server_did_not_start(state_.message), true};
    if (ended.succeeded) return std::nullopt;
    if (kind == ActionKind::start_copy) return Problem{reasons::replica_server_did_not_start(ended.message), true};
    return Problem{reasons::replication_step_failed(ended.message)};
}

void CopyControl::forget() {
    state_ = {};
    call_.reset();
    promotion_ = {};
    synchrony_.end();
    access_.reset();
}

void CopyControl::advance(CopySituation const& situation, Duration permit, std::uint64_t& next_action, Effects& out) {
    bool const was_ready = promotion_.step() == Promotion::Step::ready;
    promotion_.advance(situation, call_.has_value(), names_);
    if (was_ready && situation.state == ResourceState::online_pending)
        synchrony_.begin_after_promotion(situation.now.mono);
    else if (situation.state != ResourceState::online && situation.state != ResourceState::online_pending)
        synchrony_.end();
    update_view(situation, out);
    if (!call_) {
        if (std::optional<ActionKind> const kind = next_call(situation, permit)) {
            call_ = Call{next_action++, *kind};
            Duration const timeout = *kind == ActionKind::stop_copy ? resource_->offline_timeout : resource_->online_timeout;
            out.push_back(effect::ResourceAction{*kind, resource_->name, call_->action, timeout});
        }
    }
    update_access(situation, out);
}

std::optional<ActionKind> CopyControl::next_call(CopySituation const& situation, Duration permit) {
    // ReplicaSteps starts the stopped server again.
    if (std::exchange(restart_ordered_, false) && situation.peer_owns && situation.peer_is_primary() && !situation.maintenance &&
        situation.state == ResourceState::offline && state_.role == CopyRole::replica)
        return ActionKind::stop_copy;
    bool const is_primary = situation.state == ResourceState::online && state_.role == CopyRole::primary;
    if (is_primary) return resource_->traits.agent_replicates ? std::nullopt : synchrony_.advance(situation, permit, names_);
    return replica_.next_call(situation, promotion_.step() == Promotion::Step::needs_unfollow);
}

// The gate covers the server's port from before the promotion until the demotion is confirmed.
void CopyControl::update_access(CopySituation const& situation, Effects& out) {
    if (situation.state == ResourceState::unknown || state_.role == CopyRole::unknown) return;
    bool const armed = situation.state != ResourceState::offline || promotion_.step() == Promotion::Step::ready;
    bool const limited = armed && !resource_->traits.agent_replicates;
    effect::CopyAccess next{resource_->name, state_.port, armed, limited ? synchrony_.admit_until(*resource_) : forever};
    // A server that has failed or is being demoted may still accept writes, so its limit stays.
    bool const ending = situation.state == ResourceState::failed || situation.state == ResourceState::offline_pending;
    if (ending && access_) next.admit_until = access_->admit_until;
    if (access_ && access_->port == next.port && access_->armed == next.armed) {
        // Each renewal costs a transaction in the kernel, so small extensions are left out.
        bool const small_extension = next.admit_until != forever && next.admit_until >= access_->admit_until &&
                                     next.admit_until - access_->admit_until < resource_->replication.max_loss / 8;
        if (small_extension || next.admit_until == access_->admit_until) return;
    }
    access_ = next;
    out.push_back(next);
}

void CopyControl::update_view(CopySituation const& situation, Effects& out) {
    CopyView next;
    next.owner = situation.owns;
    if (resource_->traits.agent_replicates) {
        if (situation.peer != nullptr) next.peer = *situation.peer;
        if (situation.record != nullptr) next.properties = situation.record->properties;
    } else {
        if (situation.storage_may_recover) next.properties[storage_stalled_key] = "1";
        if (situation.moves_away) next.properties[copy_moving_key] = "1";
        if (situation.move_can_wait) next.properties[proof_wanted_key] = "1";
        // The positions are left out, because they would send a new view for each write.
        if (situation.peer != nullptr) {
            next.peer.emplace().attributes = situation.peer->attributes;
            next.peer->role = situation.peer->role;
            next.peer->following = situation.peer->following;
            next.peer->streaming = situation.peer->streaming;
        }
        if (situation.record != nullptr && situation.record->is_current(other(situation.self)))
            next.properties[peer_current_key] = "1";
        DriverOrders::of(situation.record, situation.self).write(next.properties);
        if (!situation.wanted) next.properties[going_offline_key] = "yes";
    }
    if (std::exchange(view_, next) != next) out.push_back(effect::ShowCopyView{resource_->name, std::move(next)});
}

CopyReport CopyControl::report() const {
    CopyState state = state_;
    if (view_ && view_->properties.contains(copy_moving_key) && state.attributes.contains(copy_unflushed_key))
        state.attributes[copy_moving_key] = "1";
    if (state.attributes.erase(copy_unproven_key) != 0 && view_ && view_->properties.contains(proof_wanted_key))
        state.attributes[copy_moving_key] = "1";
    return {.state = std::move(state),
            .request = promotion_.request() ? promotion_.request() : synchrony_.request(),
            .target = synchrony_.target(),
            .falls_short = promotion_.step() == Promotion::Step::falls_short};
}

Reason CopyControl::hold() const {
    switch (promotion_.step()) {
        case Promotion::Step::ready:
            return {};
        case Promotion::Step::needs_choice:
            return reasons::promotion_needs_choice();
        case Promotion::Step::needs_current_copy:
            return reasons::promotion_needs_current_copy();
        case Promotion::Step::needs_server:
            return reasons::promotion_needs_server(state_.message.empty() ? "" : ": " + state_.message);
        case Promotion::Step::needs_replay:
            return reasons::promotion_needs_replay(state_.message.empty() ? "" : ": " + state_.message);
        case Promotion::Step::needs_final_position:
        case Promotion::Step::falls_short:
            return reasons::promotion_needs_final_position();
        case Promotion::Step::idle:
        case Promotion::Step::needs_unfollow:
        case Promotion::Step::needs_mark:
            break;
    }
    return reasons::promotion_in_progress();
}

bool CopyControl::server_may_run() const {
    if (call_) return true;
    return state_.role != CopyRole::stopped && state_.role != CopyRole::unknown && !replica_.cannot_stop();
}

}  // namespace clusterd
