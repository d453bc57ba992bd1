#include "clusterd/core/copies/replica_steps.hpp"

#include "clusterd/core/model/copy_faults.hpp"
#include "clusterd/core/model/copy_trouble.hpp"
#include "clusterd/core/model/copy_work.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration first_call_pause = std::chrono::milliseconds(250);
constexpr Duration first_rejoin_pause = std::chrono::seconds(4);
constexpr int most_pause_doublings = 7;
constexpr Duration stable_server_after = std::chrono::seconds(3);
constexpr int most_stop_attempts = 3;

bool may_follow_peer(CopySituation const& s) {
    return s.may_start && s.peer_owns && s.peer_is_primary() && s.record != nullptr && !s.is_kept() && !s.is_unknown();
}

// A rebuild may destroy the copy before it has made a new one.
bool is_expendable(CopySituation const& s) {
    return s.is_marked() && s.record != nullptr && s.record->is_current(other(s.self));
}

// An old copy that is sound may be worth more than the primary's, which only an operator can judge.
bool would_copy_damage(CopySituation const& s) {
    if (!s.own.has_data || s.own.id == 0 || s.peer == nullptr || s.record == nullptr) return false;
    return s.peer->attributes.contains(copy_damage_key) && !CopyOrders::read(s.record->properties).replace[at(s.self)];
}

// A replica that follows a peer which is no longer the primary could later receive the data of an emptied server.
bool must_stop_following(CopySituation const& s) {
    if (!s.may_run || s.is_kept()) return true;
    if (s.lacks_final_position()) return false;
    return s.peer != nullptr && s.peer->role != CopyRole::primary && s.peer->role != CopyRole::unknown;
}

// When the resource is taken offline, the replica stops last, so that it receives the whole log and stays current.
bool primary_needs_replica(CopySituation const& s) {
    return s.own.following && (s.peer_is_primary() || (s.own.streaming && s.lacks_final_position()));
}

// A start would commit what a crashed primary had only prepared, so it waits until the node knows whether the peer has taken over.
std::optional<ActionKind> call_after_crash(CopySituation const& s) {
    if (is_expendable(s) && may_follow_peer(s)) return ActionKind::rejoin;
    bool const awaits_report = s.joined && s.peer_owns && s.peer == nullptr;
    return s.may_start && !awaits_report ? std::optional(ActionKind::start_copy) : std::nullopt;
}

std::optional<ActionKind> call_to_join_primary(CopySituation const& s) {
    CopyRole const role = s.own.role;
    if (!s.wanted || role == CopyRole::starting || role == CopyRole::rebuilding) return std::nullopt;
    // In maintenance mode an operator may have stopped the server, or may be working on its data.
    if (s.maintenance && (role == CopyRole::stopped || s.own.needs_rebuild)) return std::nullopt;
    if (s.awaits_adoption()) return std::nullopt;
    if (s.own.foreign_server) return ActionKind::start_copy;  // The driver first stops that server.
    bool const replaceable = is_expendable(s) || s.resource.traits.agent_replicates;
    if (s.own.needs_rebuild && replaceable && may_follow_peer(s)) return ActionKind::rejoin;
    if (role == CopyRole::stopped) {
        if (s.own.attributes.contains(rewinds_at_start_key)) return call_after_crash(s);
        // An agent may start its server writable, so that server needs the permit.
        bool const may_start = !s.own.needs_rebuild && (s.may_start || !s.resource.traits.agent_replicates);
        return may_start ? std::optional(ActionKind::start_copy) : std::nullopt;
    }
    if (!s.own.following && !s.own.needs_rebuild && may_follow_peer(s)) return ActionKind::follow;
    return std::nullopt;
}

std::optional<ActionKind> due_replica_call(CopySituation const& s, bool before_promotion) {
    CopyRole const role = s.own.role;
    if (s.state != ResourceState::offline || role == CopyRole::unknown || role == CopyRole::primary) return std::nullopt;
    bool const may_stop = s.must_stop || (!s.wanted && !s.maintenance && s.may_start && !primary_needs_replica(s));
    if (may_stop) return role == CopyRole::stopped ? std::nullopt : std::optional(ActionKind::stop_copy);
    if (role == CopyRole::replica && s.own.following) {
        if (before_promotion || must_stop_following(s)) return ActionKind::unfollow;
        if (s.lacks_final_position()) return ActionKind::look_at_copy;  // Clients wait, so the next regular look is too late.
    }
    return call_to_join_primary(s);
}

}  // namespace

std::optional<ActionKind> ReplicaSteps::next_call(CopySituation const& situation, bool before_promotion) {
    held_until_ = forever;
    if (std::exchange(storage_was_ill_, situation.storage_is_ill) && !situation.storage_is_ill) attempts_.clear();
    if (!situation.wanted) attempts_.erase(ActionKind::start_copy);
    // On the owner, the resource's restart policy sets the pace.
    if (!std::exchange(promotion_was_due_, situation.promotion_due) && situation.promotion_due)
        attempts_[ActionKind::start_copy].not_before = long_ago;
    std::optional<ActionKind> const call = due_replica_call(situation, before_promotion);
    if (!call || (call == ActionKind::rejoin && would_copy_damage(situation))) return std::nullopt;
    Attempts& attempts = attempts_[*call];
    if (situation.now.mono < attempts.not_before) {
        held_until_ = attempts.not_before;
        return std::nullopt;
    }
    Duration const pause = *call == ActionKind::rejoin ? first_rejoin_pause : first_call_pause;
    attempts.not_before = situation.now.mono + pause * (1 << std::min(attempts.count, most_pause_doublings));
    ++attempts.count;
    return call;
}

void ReplicaSteps::observe(Instant now, CopyState const& state) {
    if (running_since_ != forever && now - running_since_ >= stable_server_after) attempts_.erase(ActionKind::start_copy);
    bool const has_obstacle = !obstacle_of(state).empty();
    if (had_obstacle_ && !has_obstacle) attempts_.erase(ActionKind::start_copy);
    had_obstacle_ = has_obstacle;
    bool const runs = state.role == CopyRole::replica || state.role == CopyRole::primary;
    running_since_ = runs ? std::min(running_since_, now) : forever;
    if (state.role == CopyRole::stopped || state.attributes.contains(copy_working_key)) attempts_.erase(ActionKind::stop_copy);
    if (!state.following) {
        attempts_.erase(ActionKind::unfollow);
        attempts_.erase(ActionKind::look_at_copy);
    }
    if (state.streaming || state.role == CopyRole::primary) {
        attempts_.erase(ActionKind::follow);
        attempts_.erase(ActionKind::rejoin);
    }
}

bool ReplicaSteps::cannot_stop() const {
    auto const found = attempts_.find(ActionKind::stop_copy);
    return found != attempts_.end() && found->second.count >= most_stop_attempts;
}

}  // namespace clusterd
