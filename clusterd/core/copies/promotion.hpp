// The steps before a promotion. They are the same for a failover, a switchover, a cold start and a restart in place:
//
//   1. In a switchover, the replica reaches the old primary's final position.
//   2. The replica stops following, and its id is the one that the decision lists.
//   3. The replica applies its backlog. Until the next step, the group can return to the old primary without a loss.
//   4. A new mark on the peer's copy is committed.
//
// Then the reconciler may start the resource, which is the promotion itself.
#pragma once

#include "clusterd/core/copies/situation.hpp"
#include "clusterd/core/model/events.hpp"

#include <algorithm>

namespace clusterd {

// A name for a mark that neither node has used before, not even in an earlier worker.
class MarkNames {
public:
    explicit MarkNames(Incarnation incarnation) : incarnation_(incarnation) {}
    std::string next(Instant now) {
        last_ = std::max(last_ + 1, now.ns);
        return std::to_string(incarnation_) + "-" + std::to_string(last_);
    }

private:
    Incarnation incarnation_;
    std::int64_t last_ = 0;
};

class Promotion {
public:
    enum class Step : std::uint8_t {
        idle,
        needs_choice,
        needs_current_copy,
        needs_server,
        needs_final_position,
        falls_short,  // The group has to go back to the old primary.
        needs_unfollow,
        needs_replay,
        needs_mark,
        ready,
    };

    void advance(CopySituation const& situation, bool call_in_progress, MarkNames& names);

    [[nodiscard]] Step step() const { return step_; }
    [[nodiscard]] std::optional<MarkRequest> const& request() const { return request_; }
    [[nodiscard]] Instant next_wakeup() const { return step_ == Step::needs_final_position ? patient_until_ : server_due_; }
    // The server has not become ready for its promotion within the resource's online-timeout, or a minute beside a ready replica.
    [[nodiscard]] bool is_overdue(Instant now) const { return now >= server_due_; }

private:
    Step step_before_mark(CopySituation const& situation, bool call_in_progress);
    bool is_patient(CopySituation const& situation);

    Step step_ = Step::idle;
    std::optional<MarkRequest> request_;
    Instant patient_until_ = forever;
    Instant server_due_ = forever;
    std::uint64_t offset_seen_ = 0;
};

}  // namespace clusterd
