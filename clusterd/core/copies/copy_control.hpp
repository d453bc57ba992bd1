// Controls this node's server of one replicated resource. The driver gets one call at a time.
//
// The reconciler promotes and demotes the server, by starting and stopping the resource. This class holds back the start until
// Promotion allows it, and makes all other calls: ReplicaSteps chooses them for a replica, and Synchrony for a primary.
#pragma once

#include "clusterd/core/copies/promotion.hpp"
#include "clusterd/core/copies/replica_steps.hpp"
#include "clusterd/core/copies/synchrony.hpp"

namespace clusterd {

class CopyControl {
public:
    // Something that went wrong with the server, for the event log.
    struct Problem {
        Reason reason;
        bool prevents_start = false;
    };

    CopyControl(GroupSpec const& group, ResourceSpec const& resource, Incarnation incarnation)
        : group_(&group), resource_(&resource), names_(incarnation) {}
    void configure(GroupSpec const& group, ResourceSpec const& resource) {
        group_ = &group;
        resource_ = &resource;
    }

    [[nodiscard]] std::optional<Problem> observe(Now now, event::CopyObserved const& observed);
    [[nodiscard]] std::optional<Problem> call_ended(Now now, event::CopyCallEnded const& ended);
    // An emergency stop has ended the agent hosts, and with them any call.
    void forget();
    void restart_replica() { restart_ordered_ = true; }
    void advance(CopySituation const& situation, Duration permit, std::uint64_t& next_action, Effects& out);

    [[nodiscard]] GroupSpec const& group() const { return *group_; }
    [[nodiscard]] ResourceSpec const& resource() const { return *resource_; }
    [[nodiscard]] CopyState const& state() const { return state_; }
    [[nodiscard]] Synchrony const& synchrony() const { return synchrony_; }
    [[nodiscard]] CopyReport report() const;
    // Why the resource must not be started now. It is empty if the promotion may begin.
    [[nodiscard]] Reason hold() const;
    [[nodiscard]] bool promotion_is_overdue(Instant now) const { return promotion_.is_overdue(now); }
    [[nodiscard]] bool server_may_run() const;
    [[nodiscard]] Instant next_wakeup() const { return std::min(replica_.next_wakeup(), promotion_.next_wakeup()); }

private:
    struct Call {
        std::uint64_t action = 0;
        ActionKind kind = ActionKind::start_copy;
        bool saw_server = false;
    };

    std::optional<ActionKind> next_call(CopySituation const& situation, Duration permit);
    void update_access(CopySituation const& situation, Effects& out);
    void update_view(CopySituation const& situation, Effects& out);

    GroupSpec const* group_;
    ResourceSpec const* resource_;
    MarkNames names_;
    CopyState state_;
    std::optional<Call> call_;
    bool restart_ordered_ = false;
    ReplicaSteps replica_;
    Promotion promotion_;
    Synchrony synchrony_;
    std::optional<effect::CopyAccess> access_;  // As last ordered.
    std::optional<CopyView> view_;              // As last sent.
};

}  // namespace clusterd
