#include "resources/replication/mariadb/catch_up.hpp"

#include "clusterd/core/model/copy_work.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

#include <utility>

namespace clusterd::mariadb {
namespace {

// On a replica: a promotion would have to apply transactions for a noticeable time.
constexpr char const* slow_promotion_key = "slow-promotion";
constexpr Duration noticeable_replay = std::chrono::milliseconds(150);
constexpr Duration patience_with_readers = std::chrono::milliseconds(500);

// No group of commits gets this large, so each waits for the whole delay. The administrator's own delay is added to this number,
// so that a new engine can release the brake too.
constexpr std::uint64_t braking_group_size = 778'000'778'000'000'000;
constexpr int braking_delay_us = 50'000;

}  // namespace

void CatchUp::look(ServerStatus const& status, BacklogMeter const& replay, CopyView const& cluster, CopyState& state,
                   Instant deadline) {
    auto const peer_has = [&cluster](char const* key) { return cluster.peer && cluster.peer->attributes.contains(key); };
    bool const peer_lags = !status.read_only && peer_has(slow_promotion_key);
    if (peer_lags) state.attributes[copy_unflushed_key] = "1";
    set_brake(status, peer_lags && cluster.properties.contains(copy_moving_key), deadline);

    bool const lags = status.connected && status.applying && std::min(replay.lag(), replay.remaining()) >= noticeable_replay;
    if (lags) state.attributes[slow_promotion_key] = "1";
    unblock_replay(status, lags && peer_has(copy_moving_key), deadline);
}

// A replica would never catch up with a primary at full speed. The delay also gives it larger groups to apply in parallel.
// An administrator's own group size stays.
void CatchUp::set_brake(ServerStatus const& status, bool wanted, Instant deadline) {
    if (wanted && status.awaited_group_size == 0)
        (void)control_.session().run({fmt::format("SET GLOBAL binlog_commit_wait_count = {} + @@binlog_commit_wait_usec, "
                                                  "GLOBAL binlog_commit_wait_usec = {}",
                                                  braking_group_size, braking_delay_us)},
                                     deadline);
    if (!wanted && status.awaited_group_size >= braking_group_size)
        (void)control_.session().run({fmt::format("SET GLOBAL binlog_commit_wait_count = 0, GLOBAL binlog_commit_wait_usec = {}",
                                                  status.awaited_group_size - braking_group_size)},
                                     deadline);
}

// The promotion would disconnect the readers anyway.
void CatchUp::unblock_replay(ServerStatus const& status, bool is_awaited, Instant deadline) {
    if (std::exchange(applied_, status.applied) != status.applied || !is_awaited) progress_seen_ = boot_now();
    if (boot_now() < progress_seen_ + patience_with_readers) return;
    progress_seen_ = boot_now();
    (void)control_.end_readers(deadline);
}

}  // namespace clusterd::mariadb
