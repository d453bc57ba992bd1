// Finds out from the primary's INFO why it keeps losing the peer's replica, and names the setting to change. Pure.
//
// Redis 7.0 has no counter for these causes, and its log may go to syslog. So they are inferred from the offsets.
#pragma once

#include "resources/replication/redis/info.hpp"

#include <vector>

namespace clusterd::redis {

// A clause for the replica's status. It is an attribute of the primary.
inline constexpr char const* replica_loss_key = "replica-loss";

struct ReplicationLimits {
    std::uint64_t hard_buffer = 0;  // In bytes. 0 means no limit.
    std::uint64_t soft_buffer = 0;
    std::uint64_t soft_seconds = 0;
    std::uint64_t timeout_seconds = 0;
    std::uint64_t ping_seconds = 0;

    // Takes the values of client-output-buffer-limit, repl-timeout and repl-ping-replica-period.
    static ReplicationLimits of(std::string const& buffers, std::string const& timeout, std::string const& ping);
};

class ReplicaLosses {
public:
    struct Explanation {
        std::string cause;  // A clause. It is empty if there is nothing to say.
        std::string next;
    };

    // `peer` is the peer's entry in `primary`. A loss counts only if the peer's server runs.
    void observe(Instant now, Info const& primary, std::optional<ListedReplica> const& peer, bool peer_runs,
                 ReplicationLimits const& limits);
    [[nodiscard]] Explanation explain(Instant now) const;

private:
    enum class Cause : std::uint8_t { buffer, timeout, backlog };
    struct Loss {
        Instant time;
        Cause cause;
    };

    void note_loss(Instant now, std::uint64_t offset);
    [[nodiscard]] std::uint64_t exceeded_buffer(std::uint64_t pending, Duration age) const;

    ReplicationLimits limits_;
    std::uint64_t backlog_size_ = 0;
    bool has_looked_ = false;
    std::uint64_t last_offset_ = 0;
    std::uint64_t full_copies_ = 0;
    std::optional<ListedReplica> last_peer_;
    bool is_connected_ = false;
    std::uint64_t delivered_ = 0;  // The replica has the log up to here, or will have it with the snapshot.
    Instant caught_up_at_ = long_ago;
    bool loss_is_unexplained_ = false;
    Instant online_since_ = forever;
    std::uint64_t exceeded_ = 0;
    std::uint64_t largest_pending_ = 0;
    std::vector<Loss> losses_;
};

}  // namespace clusterd::redis
