#include "clusterd/core/node/step_down.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/node/stranded_groups.hpp"

#include <algorithm>

namespace clusterd {
namespace {

constexpr Duration step_down_drain_timeout = std::chrono::seconds(20);
constexpr Duration shortest_decision_timeout = std::chrono::seconds(5);
constexpr Duration rejoin_delay = std::chrono::minutes(1);

}  // namespace

Reason StepDown::problem() const {
    switch (trigger_) {
        case Trigger::unstoppable_resource:
            return reasons::resource_unstoppable(resource_, group_);
        case Trigger::leftovers:
            return reasons::emergency_stop_leftovers();
        case Trigger::store_unwritable:
            return reasons::cannot_store_decisions();
        case Trigger::sync_channel_down:
            return reasons::cannot_send_decisions();
        case Trigger::none:
            break;
    }
    return {};
}

Instant StepDown::next_wakeup() const {
    return state_ == State::draining ? draining_since_ + step_down_drain_timeout : forever;
}

void StepDown::advance(bool leaving, Effects& out) {
    membership_.set_handing_down(false);
    if (state_ == State::stepped_down) return rejoin_if_recovered(out);
    watch_for_unstoppable();
    step_down_if_store_is_unwritable(leaving, out);
    if (state_ != State::stepped_down) step_down_if_sync_is_down(leaving, out);
    if (state_ == State::draining) step_down_if_drained(out);
}

void StepDown::release_disk_if_leftovers(Effects& out) {
    if (emergency_.leftovers() && membership_.role() == Role::alone && !membership_.by_itself())
        membership_.step_down(node_.now, ReasonCode::released_for_leftovers, out);
}

void StepDown::override_by_force() {
    if (state_ == State::stepped_down) become_active();
    membership_.take_part();
}

// Transitions.

void StepDown::become_active() {
    state_ = State::active;
    trigger_ = Trigger::none;
}

void StepDown::begin_draining(GroupSpec const& blocked) {
    if (state_ != State::draining) draining_since_ = node_.now.mono;
    state_ = State::draining;
    trigger_ = emergency_.leftovers() ? Trigger::leftovers : Trigger::unstoppable_resource;
    resource_ = unstoppable_resource(node_, blocked);
    group_ = blocked.name;
}

void StepDown::step_down(Trigger trigger, ReasonCode because, Effects& out) {
    state_ = State::stepped_down;
    trigger_ = trigger;
    if (!waits_for_removal()) rejoin_at_ = node_.now.mono + rejoin_delay;
    membership_.abstain();
    membership_.step_down(node_.now, because, out);
    emergency_.order(reasons::permit_was_released(), out);
}

// A resource that cannot be stopped.

// If the peer could not take the group, stepping down would only stop the other groups as well.
void StepDown::watch_for_unstoppable() {
    bool const anything_stuck =
        emergency_.leftovers() || node_.reconciler.anything_unstoppable() || node_.copies.storage().anything_stuck();
    if (!anything_stuck || !node_.peer_can_take_groups() || !peer_could_win_disk()) return become_active();
    Term const term = membership_.term();
    bool const join_is_settled = node_.replication.acting()->id.term == term && node_.peer_report->under.term == term;
    GroupSpec const* const blocked = join_is_settled ? group_blocked_by_unstoppable(node_) : nullptr;
    if (!blocked) return become_active();
    begin_draining(*blocked);
}

// The peer takes over once this node's permit has expired. That is safe: a killed process runs no more code of its own, and the
// address gate is closed.
void StepDown::step_down_if_drained(Effects& out) {
    auto const can_still_move = [this](GroupSpec const& group) {
        return node_.could_move_to_peer(group) && unstoppable_resource(node_, group).empty();
    };
    std::vector<GroupSpec> const& groups = node_.spec().groups;
    bool const may_wait = !emergency_.leftovers() && node_.now.mono - draining_since_ < step_down_drain_timeout;
    if (may_wait && std::any_of(groups.begin(), groups.end(), can_still_move)) return;
    step_down(trigger_, ReasonCode::released_for_unstoppable, out);
    Reason const reason = reasons::steps_down_for_unstoppable(problem(), node_.self_name(), node_.peer_name());
    out.push_back(record_of(Severity::critical, EventKind::gives_up, reason));
}

// Decisions that cannot be committed.

// A node that has quorum and cannot store decisions keeps both nodes from deciding anything.
void StepDown::step_down_if_store_is_unwritable(bool leaving, Effects& out) {
    Instant const since = node_.replication.unstored_since();
    bool const overdue = since != forever && node_.now.mono - since >= decision_timeout();
    bool const could_help = !leaving && overdue && node_.channel.connected() && peer_could_take_over();
    GroupSpec const* const offline_group = could_help ? group_kept_offline(node_) : nullptr;
    if (!offline_group) return peer_store_.reset();
    // With ill storage, no restart is worth waiting for, and the peer's lease of a copied directory is running out.
    bool const is_urgent = node_.copies.storage().is_ill(offline_group->name);
    Duration const patience = is_urgent ? 2 * PeerStoreCheck::ask_interval : decision_timeout();
    if (!peer_store_.confirms(node_.now, patience, out) || !ensure_decision_on_quorum_disk()) return;
    step_down(Trigger::store_unwritable, ReasonCode::released_for_state_directory, out);
    Reason const reason = reasons::steps_down_for_state_directory(offline_group->name, node_.self_name(), node_.peer_name());
    out.push_back(record_of(Severity::critical, EventKind::gives_up, reason));
}

// Heartbeats pass but decisions and reports do not, because of a firewall or an MTU. Node b waits longer than node a, so that it
// learns that a has stepped down before it would do the same.
void StepDown::step_down_if_sync_is_down(bool leaving, Effects& out) {
    if (leaving || !node_.joined() || node_.channel.works()) return;
    Duration const stagger = node_.self() == NodeIndex::a ? Duration{0} : PeerStoreCheck::ask_interval;
    if (node_.now.mono - node_.sync_down_since() < decision_timeout() + stagger || !peer_could_take_over()) return;
    GroupSpec const* const stuck_group = group_unable_to_move(node_);
    if (!stuck_group || !ensure_decision_on_quorum_disk()) return;
    step_down(Trigger::sync_channel_down, ReasonCode::released_for_sync_channel, out);
    Reason const reason = reasons::steps_down_for_sync_channel(stuck_group->name, node_.self_name(), node_.peer_name());
    out.push_back(record_of(Severity::critical, EventKind::gives_up, reason));
}

Duration StepDown::decision_timeout() const {
    return std::max(shortest_decision_timeout, node_.spec().timing.permit);
}

bool StepDown::peer_could_win_disk() const {
    return node_.spec().quorum_disk && membership_.peer().disk_ok && membership_.disk_votes() && membership_.peer_heard(node_.now);
}

bool StepDown::peer_could_take_over() const {
    DecisionPtr const& acting = node_.replication.acting();
    Heartbeat const& peer = membership_.peer();
    if (!acting || acting->paused[at(node_.peer())] || !peer_could_win_disk() || peer.abstains || !peer.store_listed) return false;
    // A peer that was away when this disk got its vote does not claim the disk.
    DecisionPtr const& theirs = node_.replication.follower_brought();
    if (theirs && theirs->id == peer.newest && theirs->stores[at(Voter::quorum_disk)] != membership_.disk_id()) return false;
    if (!node_.joined()) return membership_.role() == Role::alone;
    return node_.peer_report ? !node_.peer_report->leaving && !node_.peer_report->giving_up : !node_.channel.works();
}

// Returns true once the peer can find every decision. One that only this node's store holds may have been forced, and must not be
// lost (tests/traces/seeds/33).
bool StepDown::ensure_decision_on_quorum_disk() {
    // A settled slot also counts if it was written before the nodes joined (tests/traces/seeds/23).
    DecisionId const in_own_slot = membership_.slot_settled() ? membership_.own_slot().newest : membership_.confirmed_on_disk();
    DecisionId const known = std::max({membership_.peer().newest, membership_.peer_slot().newest, in_own_slot});
    membership_.set_handing_down(known < node_.replication.acting()->id);
    return !membership_.handing_down();
}

// Coming back.

void StepDown::rejoin_if_recovered(Effects& out) {
    Instant const now = node_.now.mono;
    bool const peer_serves = membership_.peer().role == Role::alone;
    bool const peer_may_yet_serve = now < rejoin_at_ - rejoin_delay + node_.spec().timing.permit;
    bool const sync_is_back = trigger_ == Trigger::sync_channel_down && node_.channel.works();
    if (now < rejoin_at_ && membership_.peer_heard(node_.now) && (peer_serves || peer_may_yet_serve) && !sync_is_back) return;
    if (emergency_.in_progress() || node_.reconciler.anything_running()) return;
    if (!waits_for_removal() && node_.replication.unstored_since() != forever) return;
    out.push_back(record_of(Severity::info, EventKind::takes_part_again, rejoin_reason()));
    become_active();
    membership_.take_part();
}

Reason StepDown::rejoin_reason() const {
    std::string const& self = node_.self_name();
    if (trigger_ == Trigger::unstoppable_resource) return reasons::rejoins_after_resource_stopped(resource_, group_, self);
    if (trigger_ == Trigger::leftovers) return reasons::rejoins_after_leftovers(self);
    if (trigger_ == Trigger::store_unwritable) return reasons::rejoins_with_state_directory(self);
    return node_.channel.works() ? reasons::rejoins_with_sync_channel(self) : reasons::rejoins_without_sync_channel(self);
}

}  // namespace clusterd
