// The leader's part of `clusterctl apply`. node_adoption.cpp shows how each node then switches to the new configuration.
//
// A change takes two decisions. The first keeps the configuration, and lists the resources that the new one removes or replaces
// (Decision::making_way). Each node stops those with the driver that started them. The second decision names the new
// configuration. It is made once both nodes report, under the first decision, that those resources are stopped, or once the
// peer is gone and its permits have expired.
//
// Between the two, the new configuration exists only in the leader's memory. If the leader is lost, the next leader cancels the
// change and the stopped resources start again. The leader also cancels it if a resource cannot be stopped.
#pragma once

#include "clusterd/core/node/node_view.hpp"
#include "clusterd/core/placement/planner.hpp"

#include <set>

namespace clusterd {

// A command that has reached the leader.
struct QueuedCommand {
    Command command;
    bool from_peer = false;
};

class Reconfiguration {
public:
    using Resources = std::set<std::string>;

    enum class Progress : std::uint8_t {
        refused,
        unchanged,  // The configuration is already active.
        decided,    // The draft has the new configuration, or the end of its trial.
        pending,    // The draft is the first of the two decisions.
    };
    struct Verdict {
        Progress progress = Progress::refused;
        Reason reason = {};  // For `refused` and `unchanged`.
    };

    explicit Reconfiguration(NodeView const& node) : node_(node) {}

    // The command whose change is between its two decisions, or null.
    Command const* pending() const { return pending_ ? &pending_->request.command : nullptr; }

    Verdict begin(PlanView const& view, QueuedCommand const& request, Decision& draft);
    // Puts the new configuration into the draft if the way is free, and returns the command that is thereby done.
    std::optional<QueuedCommand> finish(PlanView const& view, Decision& draft);
    // Forgets the pending change, and returns its command for the caller to answer.
    std::optional<QueuedCommand> abandon();
    // Removes from the draft what an earlier leader had begun. Returns true if the draft changed.
    bool undo_stale_change(Decision& draft) const;

    // The first decision was lost with its term, and this node leads the next term too.
    bool lost_its_decision(Decision const& base) const { return pending_ && base.making_way != pending_->stopping; }
    // Why the resources of the pending change cannot all be stopped, if there is a reason.
    Reason obstacle(PlanView const& view, Decision const& base) const;

    // Thousands of resources may have to stop, each in steps of its own. The leader picks one that is still running, and need not
    // check the others until that one has stopped.
    void pick_resource_to_wait_for(PlanView const& view);
    bool is_still_waiting(PlanView const& view) const;

    BrokenInvariant broken_invariant() const {
        CLUSTERD_INVARIANT(!pending_ || (pending_->request.command.config && !pending_->stopping.empty()));
        CLUSTERD_INVARIANT(!pending_ || !pending_->awaited || pending_->stopping.contains(*pending_->awaited));
        return nullptr;
    }

private:
    struct Pending {
        QueuedCommand request;
        Resources stopping;
        std::optional<std::string> awaited = {};
    };

    Reason refusal_before_comparing(PlanView const& view, Command const& command, Decision const& draft) const;

    NodeView const& node_;
    std::optional<Pending> pending_;
};

}  // namespace clusterd
