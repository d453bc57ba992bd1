// The planner decides who owns what. Only the leader runs it; it is a pure function of what the leader knows.
//
// plan() returns the decision as it should be, and why; where it is that already, nothing is copied. apply_command() is an operator's word put into a decision.
// Neither gives it an id nor stores it: leader.cpp does, and commits it before anyone acts on it.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/placement/failback_hold.hpp"
#include "clusterd/core/model/obstacles.hpp"

namespace clusterd {

struct PlanView {
    Spec const& spec;
    std::array<Report const*, 2> reports{};  // newest of each node; null: none. A gone node's is not given.
    NodeIndex self = NodeIndex::a;
    bool joined = false;          // both nodes are members; else this one is alone
    bool may_take_over = false;   // alone, and the peer's permits are certainly over
    Now now;
    bool peer_stopped = false;    // nothing of the peer runs, also not what doesn't end by itself: see waits_for_fence
    // Groups that drain, and may have begun already where they are to go (handover.hpp): here, since the peer let them go; there, since this node did.
    std::set<std::string> const *let_go = nullptr, *released = nullptr;
    std::array<std::uint32_t, 2> networks{~0U, ~0U};  // a bit for each that is well there, as the file lists them
    FailbackHolds const* failback_holds = nullptr;
    bool forced = false;     // An operator has forced quorum.
    Duration alone_for{0};
    bool apart = false;      // This node is alone on the gateway vote, so the peer may be deciding too.
    std::set<std::string> const* unanswered = nullptr;  // The groups that it may take over all the same.
    std::set<std::string> const* contested = nullptr;   // Its groups that a deaf peer claims. They do not run here.
    Duration failback_hold(GroupSpec const& g) const { return failback_holds ? failback_holds->remaining(g.name, now.mono) : Duration{0}; }
    NodeFacts facts(NodeIndex n) const { return {reports[at(n)], networks[at(n)]}; }
    // Can `n` be given a group now?
    bool member(NodeIndex n) const { return joined || n == self; }
    bool peer_reported_stop = false;  // The peer's last process has written the stop mark. This only selects the message.
    event::FailbackObjections const* failback_objections = nullptr;
    // Why the group, or one that stays with it, must not fail back to the node now; null: nothing is known.
    std::string const* failback_objection(GroupSpec const& group, NodeIndex to) const;
};

struct PlannedEvent {
    Severity severity = Severity::info;
    std::string group;
    std::string text;
    EventKind kind = EventKind::note;
    std::string evidence = {};  // what the rule looked at, with its counters
    bool for_obstacle = false;
    ReasonCode code = {};  // The reason that `text` was made from.
    EventLinks links = {};
    Grounds grounds = {};
};

struct Plan {
    bool changed = false;
    Decision next;  // only where it changed
    std::vector<PlannedEvent> reasons;
};

[[nodiscard]] Plan plan(PlanView const& view, Decision const& current);

// Remembers of which decision and view plan() said that nothing is to be changed: it is asked at every step, and there may be thousands of groups.
// Once a second it is asked all the same: time is over for a maintenance, a failure is forgotten, failback opens.
class Settled {
public:
    bool is(PlanView const& view, DecisionPtr const& decision) const;
    void note(PlanView const& view, DecisionPtr const& decision);
    void forget() { decision_ = nullptr; }  // it doesn't see what reports say of single resources: Leader::note_resource_news() does

private:
    struct Said {  // of a report, what plan() looks at
        bool any = false, leaving = false, giving_up = false;
        DecisionId under;
        std::map<std::string, std::string> failed_groups;
        std::uint64_t check_states = 0;  // A hash.
        bool operator==(Said const&) const = default;
    };
    struct Seen {
        bool joined = false, may_take_over = false, peer_stopped = false;
        std::int64_t second = 0;  // of the wall clock
        std::array<std::uint32_t, 2> networks{};
        std::array<Said, 2> said;
        bool operator==(Seen const&) const = default;
    };
    static Seen seen(PlanView const& view);

    DecisionPtr decision_;  // held, so that its place is no other's
    Seen seen_;
};

struct CommandVerdict {
    bool accepted = true;
    bool changed = false;
    std::string message;  // refused: why and what to do
    ReasonCode code = {};  // The reason that `message` was made from.
};
[[nodiscard]] CommandVerdict apply_command(PlanView const& view, Command const& command, Decision& decision);

// A node that was lost so often within so long without a word is given nothing back by itself, until an operator resumes it.
inline constexpr std::size_t flaps_at = 3;
inline constexpr Duration flap_window = std::chrono::hours(1);
bool flaps(Decision const& d, NodeIndex n, std::int64_t wall_ms);

// The peer's permits are over, and with them what it runs of the group: it may be taken over.
bool permits_are_over(PlanView const& view, GroupSpec const& group);
// Once its owner has said that nothing of it is left there, it may have begun where it is to go. Then it stays no more: it goes there, and comes
// back as any other group does; or it is taken over, if that node is lost.
bool may_stay(PlanView const& view, GroupSpec const& group, GroupDecision const& decision);
// Nothing of the group does anything on the reporting node, but for what may run on both (warm.hpp).
bool all_stopped(GroupSpec const& group, Report const& report);
bool failback_open(FailbackSpec const& f, int local_minute);

}  // namespace clusterd
