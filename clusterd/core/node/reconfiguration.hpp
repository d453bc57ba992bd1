// The leader's part of `clusterctl apply`. node_adoption.cpp shows how each node then switches to the new configuration.
//
// A change takes two decisions. The first keeps the configuration, and lists the resources that the new one removes or replaces
// (Decision::making_way). Each node stops those with the driver that started them. The second decision names the new
// configuration. It is made once both nodes report, under the first decision, that those resources are stopped, or once the
// peer is gone and its permits have expired.
//
// Between the two, the new configuration exists only in the leader's memory. If the leader is lost, the next leader cancels the
// change and the stopped resources start again. The leader also cancels it if a resource cannot be stopped.
//
// A change of the timing, the links or the third vote takes further decisions before and after these two (live_steps.hpp).
#pragma once

#include "clusterd/core/node/live_steps.hpp"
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
        announced,  // The draft is the first step of a change of the timing, the links or the third vote.
    };
    struct Verdict {
        Progress progress = Progress::refused;
        Reason reason = {};  // For `refused` and `unchanged`.
    };

    explicit Reconfiguration(NodeView const& node) : node_(node), steps_(node) {}

    // The command whose change is between its two decisions, or null.
    Command const* pending() const { return pending_ ? &pending_->request.command : nullptr; }

    Verdict begin(PlanView const& view, QueuedCommand const& request, Decision& draft);
    void note(event::ChangeFacts const& facts) { steps_.note(facts); }
    // Call this whenever the leader may decide. Returns true if a change that is no longer pending has a step left that is due.
    bool observe();
    // Takes the next step before or after the decision that names the new configuration. Returns true if the draft changed.
    bool take_step(PlanView const& view, Decision& draft);
    // Puts the new configuration into the draft if the way is free, and returns the command that is thereby done.
    std::optional<QueuedCommand> finish(PlanView const& view, Decision& draft);
    // Forgets the pending change, and returns its command for the caller to answer.
    std::optional<QueuedCommand> abandon();
    // Removes from the draft what an earlier leader had begun. Returns true if the draft changed.
    bool undo_stale_change(Decision& draft) const;

    // The first decision was lost with its term, and this node leads the next term too.
    bool lost_its_decision(Decision const& base) const;
    // Why the resources of the pending change cannot all be stopped, if there is a reason.
    Reason obstacle(PlanView const& view, Decision const& base) const;

    // Thousands of resources may have to stop, each in steps of its own. The leader picks one that is still running, and need not
    // check the others until that one has stopped.
    void pick_resource_to_wait_for(PlanView const& view);
    bool is_still_waiting(PlanView const& view) const;

    BrokenInvariant broken_invariant() const {
        CLUSTERD_INVARIANT(!pending_ ||
                           (pending_->request.command.config && (!pending_->stopping.empty() || pending_->stepped.any())));
        CLUSTERD_INVARIANT(!pending_ || !pending_->awaited || pending_->stopping.contains(*pending_->awaited));
        return nullptr;
    }

private:
    // The third vote is withdrawn last, so that the cluster is without it for as short a time as possible.
    enum class Phase : std::uint8_t { announced, stopping, withdrawing_vote };
    struct Pending {
        QueuedCommand request;
        Resources stopping;
        SteppedSettings stepped;
        Phase phase = Phase::stopping;
        Term term = 0;
        std::optional<std::string> awaited = {};
    };

    Reason refusal_before_comparing(PlanView const& view, Command const& command, Decision const& draft) const;
    Transition settled(Transition transition) const;
    bool has_stopped_all(PlanView const& view) const;

    NodeView const& node_;
    LiveSteps steps_;
    std::optional<Pending> pending_;
};

}  // namespace clusterd
