// Decides on the primary whether commits wait for the replica.
//
//   apart -> enabling       The replica has nearly caught up. The mark and the replica's id are noted, and waiting is turned on.
//   enabling -> catching_up Waiting is confirmed. The primary's position is read and reported as the target.
//   catching_up -> in_sync  The leader has withdrawn the mark, because the replica reached the target.
//   any of these -> marking The replica is lost or too slow. A new mark is requested, even if there is one already.
//   marking -> releasing    That mark is committed, and waiting is turned off.
//   releasing -> apart
#pragma once

#include "clusterd/core/copies/lag_monitor.hpp"
#include "clusterd/core/copies/promotion.hpp"
#include "clusterd/core/copies/standby_cost.hpp"
#include "clusterd/core/model/storage_fault.hpp"

namespace clusterd {

class Synchrony {
public:
    // The server is not the primary, or is being demoted.
    void end();
    // This worker has ordered the promotion, under a mark for which no target was ever reported.
    void begin_after_promotion(Instant now);
    void observe(Instant sampled, CopyState const& primary);

    // Call this only while the server is the primary. It returns the call that the driver should get now.
    [[nodiscard]] std::optional<ActionKind> advance(CopySituation const& situation, Duration permit, MarkNames& names);
    // `primary` is the state that the driver read after the call.
    void call_ended(Instant now, bool succeeded, CopyState const& primary, MarkNames& names);

    [[nodiscard]] std::optional<MarkRequest> const& request() const { return request_; }
    [[nodiscard]] std::optional<SyncTarget> target() const {
        return phase_ == Phase::catching_up ? std::optional(target_) : std::nullopt;
    }
    // Clients are admitted until this time, so that a failover loses at most `max_loss` of their writes.
    [[nodiscard]] Instant admit_until(ResourceSpec const& resource) const;

    [[nodiscard]] bool delays_commits(ResourceSpec const& resource) const;
    [[nodiscard]] bool suspects_replica(ResourceSpec const& resource) const;
    [[nodiscard]] StandbyPace pace() const { return pace_; }

private:
    enum class Phase : std::uint8_t { none, apart, enabling, catching_up, in_sync, marking, releasing };

    void adopt_primary(CopySituation const& situation, MarkNames& names);
    void request_mark(Instant now, MarkCause cause, MarkNames& names);
    std::optional<MarkCause> cause_to_leave(CopySituation const& situation, Duration permit) const;
    bool replica_is_slow(ResourceSpec const& resource, Duration limit) const;
    void judge_pace(CopySituation const& situation);
    bool may_enter(CopySituation const& situation, Duration permit) const;

    Phase phase_ = Phase::none;
    std::optional<MarkRequest> request_;
    SyncTarget target_;
    LagMonitor lag_;
    StandbyCost cost_;
    StandbyPace pace_ = StandbyPace::normal;
    RejoinPause pause_;
    Instant not_before_ = long_ago;  // After a failed call. The driver's next report provides the wake-up.
};

}  // namespace clusterd
