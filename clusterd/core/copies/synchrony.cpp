#include "clusterd/core/copies/synchrony.hpp"

namespace clusterd {
namespace {

constexpr Duration shortest_stall = std::chrono::seconds(1);
constexpr Duration pause_after_failed_setting = std::chrono::milliseconds(500);

// The server acknowledges writes that the replica does not have yet, so only the gate can limit the loss.
bool has_bounded_loss(ResourceSpec const& resource) {
    return resource.replication.mode == ReplicationMode::async || resource.traits.acknowledges_early;
}

// With a bounded loss, the mark should be committed before the gate closes.
Duration stall_limit(ResourceSpec const& resource, Duration permit) {
    Duration const usual = std::max(shortest_stall, permit);
    return has_bounded_loss(resource) ? resource.replication.max_loss / 2 : usual;
}

}  // namespace

void Synchrony::end() {
    if (phase_ != Phase::none) cost_ = {};
    phase_ = Phase::none;
    request_.reset();
    pace_ = StandbyPace::normal;
}

// A replica that was given up is measured too, so that it rejoins only when it has recovered.
void Synchrony::observe(Instant sampled, CopyState const& primary) {
    lag_.observe(sampled, primary);
    bool const counts =
        primary.acknowledged && (phase_ == Phase::in_sync || phase_ == Phase::catching_up || pace_ == StandbyPace::given_up);
    cost_.sample(sampled, counts ? lag_.without_progress() : Duration{});
}

bool Synchrony::delays_commits(ResourceSpec const& resource) const {
    bool const waits = phase_ != Phase::apart || resource.replication.mode == ReplicationMode::strict;
    return phase_ != Phase::none && waits && !has_bounded_loss(resource) && lag_.without_progress() >= StandbyCost::shortest_wait;
}

bool Synchrony::suspects_replica(ResourceSpec const& resource) const {
    return !has_bounded_loss(resource) && cost_.waiting_for_standby() >= StandbyCost::most_waiting / 4;
}

void Synchrony::judge_pace(CopySituation const& s) {
    if (pace_ == StandbyPace::given_up && pause_.lasts(s.now.mono)) return;
    if (!suspects_replica(s.resource)) pace_ = StandbyPace::normal;
    if (pace_ == StandbyPace::given_up || !cost_.is_too_high() || !s.storage_is_quick) return;
    pace_ = s.resource.replication.mode == ReplicationMode::sync ? StandbyPace::given_up : StandbyPace::slow;
    if (pace_ == StandbyPace::given_up) pause_.begin(s.now.mono);
}

void Synchrony::begin_after_promotion(Instant now) {
    phase_ = Phase::apart;
    request_.reset();
    lag_.restart(now);
}

// A new worker has found a primary. If the peer's copy is marked, the previous worker may have been entering or leaving sync.
void Synchrony::adopt_primary(CopySituation const& s, MarkNames& names) {
    lag_.restart(s.now.mono);
    phase_ = Phase::in_sync;
    target_.replica = s.record->ids[at(other(s.self))];
    if (target_.replica == 0) request_mark(s.now.mono, MarkCause::unconfirmed, names);
}

void Synchrony::request_mark(Instant now, MarkCause cause, MarkNames& names) {
    phase_ = Phase::marking;
    request_ = MarkRequest{names.next(now), cause};
}

std::optional<ActionKind> Synchrony::advance(CopySituation const& s, Duration permit, MarkNames& names) {
    if (s.record == nullptr || !s.owns) return std::nullopt;
    if (phase_ == Phase::none) adopt_primary(s, names);
    judge_pace(s);
    if (phase_ == Phase::catching_up && s.mark == nullptr) phase_ = Phase::in_sync;
    if (phase_ == Phase::catching_up || phase_ == Phase::in_sync) {
        if (auto const cause = cause_to_leave(s, permit)) request_mark(s.now.mono, *cause, names);
    }
    if (!s.may_start || s.now.mono < not_before_ || !s.peer_is_marked()) return std::nullopt;
    if (phase_ == Phase::marking && s.mark->mark == request_->mark) {
        bool const keeps_waiting = s.resource.replication.mode == ReplicationMode::strict;
        phase_ = keeps_waiting ? Phase::apart : Phase::releasing;
        if (!keeps_waiting) return ActionKind::wait_off;
        request_.reset();
    }
    if (phase_ != Phase::apart || !may_enter(s, permit)) return std::nullopt;
    phase_ = Phase::enabling;
    target_ = {s.mark->mark, s.peer->id, {}};
    return ActionKind::wait_on;
}

void Synchrony::call_ended(Instant now, bool succeeded, CopyState const& primary, MarkNames& names) {
    if (phase_ != Phase::enabling && phase_ != Phase::releasing) return;
    if (!succeeded || primary.role != CopyRole::primary) {
        not_before_ = now + pause_after_failed_setting;
        return request_mark(now, MarkCause::unconfirmed, names);
    }
    request_.reset();
    target_.position = primary.position;
    phase_ = phase_ == Phase::enabling ? Phase::catching_up : Phase::apart;
}

std::optional<MarkCause> Synchrony::cause_to_leave(CopySituation const& s, Duration permit) const {
    bool const other_mark = s.mark != nullptr && (phase_ == Phase::in_sync || s.mark->mark != target_.mark);
    if (other_mark) return MarkCause::unconfirmed;
    bool const peer_known = s.peer != nullptr && s.peer->role != CopyRole::unknown;
    if (peer_known && (s.peer->id != target_.replica || s.peer->needs_rebuild)) return MarkCause::replica_changed;
    // In strict mode nothing is acknowledged without the replica, so the replica stays current however long it is away.
    if (s.resource.replication.mode == ReplicationMode::strict) return std::nullopt;
    if (!s.own.acknowledged) return MarkCause::replica_disconnected;
    if (replica_is_slow(s.resource, stall_limit(s.resource, permit))) return MarkCause::replica_behind;
    if (pace_ == StandbyPace::given_up) return MarkCause::replica_behind;
    return s.may_start && !s.joined ? std::optional(MarkCause::peer_lost) : std::nullopt;
}

bool Synchrony::replica_is_slow(ResourceSpec const& resource, Duration limit) const {
    return (has_bounded_loss(resource) ? lag_.behind() : lag_.without_progress()) > limit;
}

bool Synchrony::may_enter(CopySituation const& s, Duration permit) const {
    if (s.peer == nullptr || s.peer->role != CopyRole::replica || s.peer->id == 0 || s.peer->needs_rebuild) return false;
    if (pace_ == StandbyPace::given_up) return false;
    bool const connected = s.peer->streaming && s.own.acknowledged && s.peer->position.history == s.own.position.history;
    return connected && lag_.behind() <= stall_limit(s.resource, permit) / 2;
}

Instant Synchrony::admit_until(ResourceSpec const& resource) const {
    bool const strict = resource.replication.mode == ReplicationMode::strict;
    bool const peer_is_outdated = phase_ == Phase::apart || phase_ == Phase::releasing || phase_ == Phase::none;
    if (!has_bounded_loss(resource) || (peer_is_outdated && !strict)) return forever;
    return lag_.confirmed() + resource.replication.max_loss;
}

}  // namespace clusterd
