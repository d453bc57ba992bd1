#include "resources/replication/redis/replica_losses.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <utility>

namespace clusterd::redis {
namespace {

constexpr Duration loss_memory = std::chrono::minutes(20);  // The pause between two rebuilds grows to almost nine minutes.
constexpr Duration stable_replica_after = std::chrono::seconds(30);
constexpr std::uint64_t mebibyte = 1U << 20U;

std::string redis_size_text(std::uint64_t bytes) {
    return bytes < mebibyte ? fmt::format("{} KiB", bytes >> 10U) : fmt::format("{} MiB", bytes / mebibyte);
}

}  // namespace

ReplicationLimits ReplicationLimits::of(std::string const& buffers, std::string const& timeout, std::string const& ping) {
    ReplicationLimits limits;
    std::istringstream words(buffers);
    for (std::string word; words >> word;)
        if (word == "slave" || word == "replica") words >> limits.hard_buffer >> limits.soft_buffer >> limits.soft_seconds;
    std::istringstream(timeout) >> limits.timeout_seconds;
    std::istringstream(ping) >> limits.ping_seconds;
    return limits;
}

// Redis raises a hard limit that is below the backlog's size.
std::uint64_t ReplicaLosses::exceeded_buffer(std::uint64_t pending, Duration age) const {
    std::uint64_t const hard = limits_.hard_buffer == 0 ? 0 : std::max(limits_.hard_buffer, backlog_size_);
    // The buffer's blocks have some overhead.
    auto const fills = [pending](std::uint64_t limit) { return limit != 0 && pending >= limit - limit / 4; };
    if (fills(hard)) return hard;
    bool const lasted = static_cast<std::uint64_t>(to_ms(age)) / 1000 >= limits_.soft_seconds;
    return lasted && fills(limits_.soft_buffer) ? limits_.soft_buffer : 0;
}

void ReplicaLosses::note_loss(Instant now, std::uint64_t offset) {
    std::uint64_t const pending = offset - std::min(offset, delivered_);
    std::uint64_t const exceeded = exceeded_buffer(pending, now - caught_up_at_);
    bool const was_silent = last_peer_ && last_peer_->silent_seconds + 1 >= limits_.timeout_seconds;
    bool const times_out = limits_.timeout_seconds != 0 && (was_silent || limits_.timeout_seconds <= limits_.ping_seconds);
    loss_is_unexplained_ = exceeded == 0;
    if (exceeded == 0 && !times_out) return;
    exceeded_ = exceeded;
    largest_pending_ = std::max(largest_pending_, pending);
    losses_.push_back({now, exceeded != 0 ? Cause::buffer : Cause::timeout});
}

void ReplicaLosses::observe(Instant now, Info const& primary, std::optional<ListedReplica> const& peer, bool peer_runs,
                            ReplicationLimits const& limits) {
    limits_ = limits;
    backlog_size_ = primary.number("repl_backlog_size");
    std::uint64_t const offset = primary.position().offset;
    std::uint64_t const full_copies = primary.number("sync_full");
    // A transfer can begin and fail between two looks.
    if (has_looked_ && full_copies > full_copies_ && peer_runs && !(last_peer_ && peer && last_peer_->online && peer->online)) {
        if (std::exchange(loss_is_unexplained_, false) && offset - std::min(offset, delivered_) > backlog_size_)
            losses_.push_back({now, Cause::backlog});
        is_connected_ = true;
        delivered_ = last_offset_;
        caught_up_at_ = now;
    }
    if (peer && peer->online && peer->offset != 0) {
        delivered_ = peer->offset;
        if (delivered_ >= last_offset_ || !is_connected_) caught_up_at_ = now;
        is_connected_ = true;
        loss_is_unexplained_ = false;
    } else if (!peer && std::exchange(is_connected_, false) && peer_runs) {
        note_loss(now, offset);
    }
    if (!peer_runs) loss_is_unexplained_ = false;
    online_since_ = peer && peer->online ? std::min(online_since_, now) : forever;
    std::erase_if(losses_, [now](Loss const& loss) { return now - loss.time > loss_memory; });
    if (losses_.empty()) largest_pending_ = 0;
    has_looked_ = true;
    last_offset_ = offset;
    full_copies_ = full_copies;
    last_peer_ = peer;
}

// A single loss can have any cause, such as a cut link.
ReplicaLosses::Explanation ReplicaLosses::explain(Instant now) const {
    if (losses_.empty() || (online_since_ != forever && now - online_since_ >= stable_replica_after)) return {};
    Cause const cause = losses_.back().cause;
    if (std::ranges::count(losses_, cause, &Loss::cause) < 2) return {};
    if (cause == Cause::timeout)
        return {
            fmt::format("the replication times out again and again, because 'repl-timeout' is only {} s", limits_.timeout_seconds),
            fmt::format("Raise 'repl-timeout' well above 'repl-ping-replica-period' ({} s) and the time that the replica needs "
                        "to load the data.",
                        limits_.ping_seconds)};
    if (cause == Cause::backlog)
        return {fmt::format("the replica needs a full copy after each short disconnection, because 'repl-backlog-size' is only {}",
                            redis_size_text(backlog_size_)),
                "Raise 'repl-backlog-size' to hold the writes of about a minute."};
    return {fmt::format("the primary disconnects the replica again and again, because the writes overflow its output buffer of {} "
                        "('client-output-buffer-limit replica')",
                        redis_size_text(exceeded_)),
            fmt::format("Raise that limit to hold all writes during a full copy, for example with 'client-output-buffer-limit "
                        "replica {}mb 0 0'.",
                        std::max<std::uint64_t>(256, 4 * (largest_pending_ / mebibyte + 1)))};
}

}  // namespace clusterd::redis
