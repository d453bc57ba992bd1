// Follows one copied directory from its start to its stop on this node, answers its driver, and asks for marks.
// This class acts only through its callbacks.
#pragma once

#include "clusterd/features/data/duty/copies/loss_bound.hpp"
#include "clusterd/wire/copy_messages.hpp"

#include <functional>
#include <optional>

namespace clusterd::copying {

// What the node knows at one instant.
struct CopyFacts {
    Instant now = {};
    bool has_permit = false;
    bool has_peer = false;
    bool is_owner = false;
    bool is_arriving = false;  // The group is moving here, and may start before this node is its owner.
    bool is_leaving = false;
    std::optional<std::string> peer_mark = {};
    bool storage_is_abandoned = false;  // This node's storage is ill, so the peer's copy takes over as it is.
    Instant stalled_since = forever;    // Since then, the storage of the copies has completed no write.
};

class DirectoryUse {
public:
    struct Orders {
        std::function<std::string(std::string const& why)> mark;  // It returns the new mark's name.
        std::function<void(std::string const& mark)> withdraw;
    };
    using Reply = std::function<void(LeaseAnswer const&)>;

    DirectoryUse(Duration max_loss, Orders orders) : bound_(max_loss), orders_(std::move(orders)) {}

    // The driver's requests. `serial` is that of the next situation.
    void begin(std::int64_t serial, Reply reply);
    LeaseAnswer renew(CopyFacts const& facts, Duration remaining);
    void finish(CopyFacts const& facts, std::int64_t serial, LeaseRequest const& request, Reply reply);

    void take(CopyFacts const& facts, CopyNote const& note);
    // Call it after each of the above, and whenever the facts have changed. It returns the time of the next call.
    Instant advance(CopyFacts const& facts);

    bool is_in_use() const { return phase_ == Phase::preparing || phase_ == Phase::running; }
    bool is_preparing() const { return phase_ == Phase::preparing; }
    // What a failover would lose, if the peer's copy is known.
    std::optional<Duration> standby_age(Instant now) const;
    LossBound& bound() { return bound_; }

private:
    enum class Phase : std::uint8_t { idle, preparing, running, finishing };

    void take_moment(CopyFacts const& facts, CopyNote const& note);
    Instant advance_running(CopyFacts const& facts);
    Instant advance_finishing(CopyFacts const& facts);
    Instant request_mark(CopyFacts const& facts, std::string const& why);
    void answer(LeaseAnswer const& answer);
    void end(std::string error = {});

    LossBound bound_;
    Orders orders_;
    Phase phase_ = Phase::idle;
    std::int64_t serial_ = 0;  // Earlier notes are about an earlier phase.
    Reply reply_;
    bool is_equal_ = false;  // The peer has everything, and the services have stopped.
    bool awaits_stop_record_ = false;
    Instant last_copy_until_ = long_ago, mark_requested_ = long_ago;
};

}  // namespace clusterd::copying
