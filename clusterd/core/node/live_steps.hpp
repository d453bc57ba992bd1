// The steps in which the leader changes the timing, the links and the third vote (docs/internals/live-changes.md).
// Reconfiguration calls them before and after it puts the new configuration into a decision.
//
// One rule keeps all of them safe: the leader takes a step only while it is joined, and only on top of a decision that both nodes
// have stored in this term. The two nodes are therefore never more than one step apart.
#pragma once

#include "clusterd/core/model/change.hpp"
#include "clusterd/core/node/node_view.hpp"

namespace clusterd {

// Which settings of one `apply` change in steps.
struct SteppedSettings {
    bool timing = false, links = false, vote = false;
    bool any() const { return timing || links || vote; }
};

class LiveSteps {
public:
    explicit LiveSteps(NodeView const& node) : node_(node) {}

    void note(event::ChangeFacts facts) { facts_ = std::move(facts); }
    // Call this whenever the leader may decide, before any of the functions below.
    void observe();
    bool both_have_base() const;

    // Before the new configuration is decided.
    Reason refusal(SteppedSettings settings, Spec const& next) const;
    static void announce(SteppedSettings settings, Spec const& next, Decision& draft);
    // What the announced change still waits for. If that is so for too long, it is the reason for cancelling the change.
    Reason unmet_condition(SteppedSettings settings, Spec const& next) const;
    bool has_waited_too_long() const;
    // Neither node can use the old third vote any more.
    bool vote_is_withdrawn() const;
    // For the decision that names the new configuration.
    static void switch_to(Spec const& next, Decision& draft);

    // Afterwards, and after a change that was cancelled: the transition of the next decision. Each function ends only its own part.
    void settle_timing_and_links(Transition& transition) const;
    void resume_vote(Transition& transition) const;

private:
    // What the wait in the present step depends on.
    struct Step {
        Term term = 0;
        Timing timing;
        Transition transition;
        bool operator==(Step const&) const = default;
    };

    Duration time_in_step() const { return node_.now.mono - step_since_; }
    bool any_link_works(Spec const& spec) const;

    NodeView const& node_;
    event::ChangeFacts facts_;
    Step step_;
    Instant step_since_;  // Both nodes had stored the step by then.
};

// Warns about a change that cannot be finished because the peer is not joined.
void warn_of_unfinished_change(NodeView const& node, Status& status);

}  // namespace clusterd
