// What the leader decides. It turns the planner's result and the operators' commands into one proposal at a time, and answers the
// commands and records the events once that proposal is committed. On a follower, it only forwards commands.
//
// The placement rules themselves, such as when a group fails over, are in placement/planner.cpp.
#pragma once

#include "clusterd/core/node/clean_leave.hpp"
#include "clusterd/core/node/handover.hpp"
#include "clusterd/core/node/node_view.hpp"
#include "clusterd/core/node/peer_loss.hpp"
#include "clusterd/core/node/reconfiguration.hpp"
#include "clusterd/core/node/rollback_timer.hpp"
#include "clusterd/core/placement/operations.hpp"
#include "clusterd/core/placement/planner.hpp"

namespace clusterd {

class Leader {
public:
    Leader(NodeView const& node, Handover const& handover, CleanLeave const& leave, PeerLoss const& peer_loss,
           Replication& replication, Operations& operations)
        : node_(node),
          handover_(handover),
          leave_(leave),
          peer_loss_(peer_loss),
          replication_(replication),
          operations_(operations),
          change_(node) {}

    PlanView plan_view(Now now) const;
    Instant next_wakeup() const { return rollback_.next_wakeup(); }

    // Queues the commands that were given on this node, forwards them to the leader, or refuses them.
    void route_commands(Effects& out);
    void receive_forwarded(Command const& command, Effects& out);
    // Call this in every round of a step, whether or not the node leads.
    void advance(Effects& out);

    // A report says something new about a resource. `adopted` is the decision that the node last adopted, or null.
    void note_resource_news(Report const& report, std::string const& group, std::string const& resource, Decision const* adopted);
    void plan_again() { settled_.forget(); }
    void note(event::ChangeFacts const& facts) { change_.note(facts); }
    void note(event::FailbackObjections const& objections) { failback_objections_ = objections; }

    BrokenInvariant broken_invariant() const {
        CLUSTERD_INVARIANT((answers_.empty() && events_.empty()) || proposal_.exists());
        return change_.broken_invariant();
    }

private:
    struct Draft {
        Decision decision;
        bool changed = false;
    };
    struct Answer {
        bool to_peer = false;
        sync::CommandAnswer message;
    };

    void announce_commit(Effects& out);
    void resign(Effects& out);
    void drop_proposal(Effects& out);
    void decide(PlanView const& view, Effects& out);
    bool rests_on_stale_word(Plan const& result, Draft const& draft);
    bool returns_first_vote(PlanView const& view);
    Draft begin_draft() const;
    void propose(Plan result, DecisionId id);

    void decide_apply(PlanView const& view, QueuedCommand const& request, Draft& draft, Effects& out);
    void decide_command(PlanView const& view, QueuedCommand const& request, Draft& draft, Effects& out);
    void accept(PlanView const& view, Command const& command, Answer answer);
    void answer_without_change(Answer answer, Draft const& draft, Effects& out);
    void finish_change(PlanView const& view, Draft& draft);
    void cancel_change_if_stuck(PlanView const& view, Effects& out);
    void cancel_change(Reason const& reason, Effects& out);

    static Answer answer_to(QueuedCommand const& request, bool accepted, Reason const& reason = {});
    void send(Answer const& answer, Effects& out);
    void plan_event(Severity severity, EventKind kind, Reason const& reason, std::string group = {});

    NodeView const& node_;
    Handover const& handover_;
    CleanLeave const& leave_;
    PeerLoss const& peer_loss_;
    Replication& replication_;
    Operations& operations_;

    std::vector<QueuedCommand> queue_;
    DecisionId proposal_;               // The last decision that this node proposed.
    std::vector<Answer> answers_;       // These are sent when it is committed.
    std::vector<PlannedEvent> events_;  // These are recorded when it is committed.
    Settled settled_;
    Instant blocked_since_ = forever;  // When the obstacle appeared for which a group is to move.
    FailbackHolds failback_holds_;
    event::FailbackObjections failback_objections_;
    Reconfiguration change_;
    RollbackTimer rollback_;
};

}  // namespace clusterd
