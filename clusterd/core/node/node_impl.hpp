// The inside of Node, shared by node.cpp (what happens), node_adoption.cpp (a decision is acted on), node_change.cpp (a new configuration),
// node_departure.cpp (how it goes), node_moves.cpp (how a group comes from the other one) and node_status.cpp (what is said about it).
// For no one else.
#pragma once

#include "clusterd/core/membership/fencing.hpp"
#include "clusterd/core/membership/membership.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/core/placement/operations.hpp"
#include "clusterd/core/placement/planner.hpp"
#include "clusterd/core/reconciler/reconciler.hpp"
#include "clusterd/core/membership/replication.hpp"
#include "clusterd/core/placement/timeline.hpp"

namespace clusterd {

inline constexpr Duration leave_patience = std::chrono::seconds(60);  // for groups that are to move away
inline constexpr Duration move_patience = std::chrono::seconds(20);   // before a permit is given up, for what can still be stopped to move away
inline constexpr Duration store_patience = std::chrono::seconds(5);   // for the state directory to take what is decided, before this node goes for want of it
inline constexpr Duration ask_pace = std::chrono::seconds(1);         // of asking the other one whether it can
inline constexpr Duration store_pause = std::chrono::minutes(1);       // until it is tried again, while the other node is there
inline constexpr Duration revert_pace = std::chrono::seconds(5);       // of tries to take an unconfirmed configuration back
inline constexpr Duration mark_patience = std::chrono::seconds(1);    // for the quorum disk to take the stop mark
inline constexpr Duration vote_patience = std::chrono::seconds(10);   // of a node that leaves, for its vote to be given back: two decisions

// What a decision lets be on this node, told so shortly that it outlives the worker (ResumeState).
struct Entitled {
    Term term = 0;  // 0: not known
    std::uint64_t what = 0;
};

struct Node::Impl {
    Impl(StartState s, Now now);

    StartState start;
    ConfigPtr config;  // that counts now
    GroupsByName named = groups_by_name(config->spec);  // its groups
    Membership membership;
    Replication replication;
    Reconciler reconciler;
    Timelines timelines;
    Fencing fencing;
    Operations operations;
    Now last;

    bool sync_up = false;
    Instant sync_came = long_ago;
    DecisionId last_receipt;  // The decision that the peer acknowledged last.
    int brief_sessions = 0;  // in a row: it broke soon after it was made
    bool lets_in = false;    // it can start nothing, and wants the disk only for a peer that lost its store
    Instant talked_at;       // when the channel was last good for something: it stood for long, or a decision came; before that, when this process began
    bool talks() const;      // more than heartbeats passes
    Duration session_lasts() const { return std::max<Duration>(std::chrono::seconds(3), 5 * spec().timing.suspect); }  // one that is good for something
    Instant mute_since() const { return std::max(talked_at, membership.joined_since()); }                                // joined, and not talks()
    std::array<std::optional<Report>, 2> reports;
    std::vector<Command> queue;  // to the leader (this node): not decided yet
    struct Answer {
        Command command;
        bool from_peer = false;
        sync::CommandAnswer answer;
    };
    std::vector<Answer> answers;        // once the decision under way is committed
    std::vector<PlannedEvent> reasons;  // of the decision under way
    DecisionId proposal;                // its id
    FailbackHolds failback_holds;
    Settled settled;                    // leader: nothing is to be decided
    void drop_answers(Effects& out);    // what was proposed may or may not be decided
    std::set<std::string> from_peer;    // ids of queued commands that came over the sync channel
    DecisionPtr before;                 // what was acted on until now
    DecisionPtr found_before;           // by a leader, and looked at: what its next decision is built on
    Entitled entitled;                  // by that, or by what a dead worker acted on, until nothing is left here that it wouldn't allow
    DecisionPtr entitled_by;
    struct Told {                       // what the reports say anew since the time lines were looked at
        DecisionPtr under;              // the decision acted on then
        Incarnation peer = 0;           // whose report there was
        bool all = true;                // any group may have changed
        std::set<std::string> groups;
    } told;
    std::set<std::string> coming, going;  // groups that, by it, drain there to come here, and here to go there
    std::set<std::string> let_go;       // of those that come: the peer has said that nothing is left there
    std::set<std::string> released;     // of those that go: this node has, or may have, said so
    struct PeerSaid {                   // groups it has said something new of since let_go was looked at
        bool all = true;
        std::set<std::string> groups;
    } peer_said;
    DecisionId released_under;          // the report was, when released was looked at
    DecisionPtr judged;                 // the proposal that this is true of:
    bool takes_back = false;            // something that goes is to stay
    bool peer_lets_go = false;          // its clusterd keeps to what that rests on (node_moves.cpp)
    std::set<std::string> making_way;   // what is offline here for a new configuration: for one to be decided, or for the one decided
    struct Change {                     // leader: a new configuration that is decided once what it drops or replaces is offline
        Command command;
        bool from_peer = false;
        std::set<std::string> making_way;
        std::string awaited = {};       // one of these that hasn't stopped: await_way()
    };
    std::optional<Change> change;
    Instant revert_at = forever;        // leader: when the configuration that counts is taken back, unless it is confirmed
    Hash revert_for{};                  // which that is
    bool revert_told = false;
    Role told_role = Role::seeking;
    bool told_any_role = false;
    std::int64_t role_since_wall_ms = 0;

    bool permit_told = true;            // false: a predecessor's permit, or its end, which it may not have told guard and gate of any more
    bool emergency = false;             // under way
    bool unproven = false;              // one was, and something is left that was killed: until it has ended the guard starts nothing
    Instant emergency_for = forever;    // the permit end it was for
    bool leaving = false, left = false;
    bool was_joined = false, peer_lost = false, peer_off = false;  // lost: it was joined, and is gone without a word; off: and was switched off since
    Term lost_in = 0;                   // the term of the first time as alone after that
    Instant leaving_since = long_ago, marked_since = long_ago, given_back_since = long_ago;
    bool giving_up = false, gave_up = false;  // something here can't be stopped: the rest moves away; and the permit is given up
    std::string unstoppable;                  // what that is: "RESOURCE of group GROUP"; empty: it gave up for want of a state directory, or
    bool unheard = false;                     // because only heartbeats reach the other node
    Instant kept_since = forever;             // nothing can be stored here, and a group is offline
    Instant asked_to_store = long_ago, peer_stored = long_ago;  // whether the other node can
    Instant back_at = long_ago;               // then it takes part again, at the soonest
    Instant giving_up_since = long_ago;
    std::vector<std::uint8_t> networks; // 0 = down, 1 = well, 2 = taken to be well, but not known yet: nothing is sent home to that
    Instant prepared_for = long_ago;    // the seeking that addresses were prepared in
    std::uint32_t scheduling_delay_us = 0;

    NodeIndex self() const { return start.self; }
    NodeIndex peer() const { return other(start.self); }
    Spec const& spec() const { return config->spec; }
    bool joined() const { return membership.role() == Role::joined; }
    bool may_run(Now now) const;
    Rights rights(Now now) const;
    bool peer_can_take() const;
    std::array<Report const*, 2> known_reports() const;
    PlanView plan_view(Now now) const;
    std::array<std::uint32_t, 2> networks_well() const;

    void surround();
    void settle(Now now, Effects& out);
    void enforce_permit(Now now, Effects& out, std::size_t from);
    void adopt(Now now, Effects& out);
    Entitled entitlement(Decision const& d) const;
    void stop_what_a_dead_worker_left(Effects& out);
    void stop_what_was_taken_over(Decision const* was, Decision const* is, Effects& out);
    void go_over(Now now, Effects& out);
    CommandVerdict begin_change(PlanView const& view, Command const& c, bool is_from_peer, Decision& d);
    std::string what_stays(PlanView const& view, Decision const& d, std::set<std::string> const& way) const;
    void call_off_if_stuck(PlanView const& view, Effects& out);
    bool call_off_stale_change(Decision& d) const;
    bool lost_peer_may_run(PlanView const& view, Decision const& d, GroupSpec const& group) const;
    void await_way(PlanView const& view);
    bool way_is_awaited(PlanView const& view) const;
    bool way_is_free(PlanView const& view, Decision const& base) const;
    bool finish_change(PlanView const& view, Decision& d);
    void drop_change(std::string const& why, Effects& out);
    void revert_if_unconfirmed(Now now, Effects& out);
    void reported(Report const& report, std::string const& group, std::string const& resource);
    void lead(Now now, Effects& out);
    Decision draft(bool& changed) const;
    std::array<StoreId, 3> voters(std::array<StoreId, 3> listed) const;
    bool another_disk_is_there(StoreId listed) const;
    bool disk_counts_again() const;
    std::optional<NodeIndex> gives_vote_back() const;
    bool peer_left() const;
    void decide_commands(PlanView const& view, Decision& d, bool& changed, Effects& out);
    void answer(Answer const& a, Effects& out);
    void begin_timelines(Now now, Decision const* old, Decision const& now_acting);
    void look_at_timelines(Now now, Effects& out);
    std::shared_ptr<Spec const> shared_spec() const { return {config, &config->spec}; }
    static void ask_ahead(GroupSpec const& g, Effects& out);
    void prepare_takeover(Now now, Effects& out);
    void follow_moves(Decision const* was, Decision const* is, Effects& out);
    void take_what_is_let_go(Now now);
    bool called_off(std::string const& group, NodeIndex to) const;
    void forget_what_was_let_go();
    DecisionId reports_under();
    void note_released();
    void route_commands(Effects& out);
    void leave_if_done(Now now, Effects& out);
    void note_loss();
    void find_unstoppable(Now now);
    bool others_moved_away() const;
    bool disk_could_decide(Now now) const;
    std::string kept_offline() const;
    std::string failed_for_good() const;
    bool peer_could_take_over(Now now) const;
    bool hand_down();
    void step_down_if_unproven(Now now, Effects& out);
    void give_up(Now now, ReasonCode because, Effects& out);
    void give_up_if_nothing_can_be_stored(Now now, Effects& out);
    void give_up_if_unheard(Now now, Effects& out);
    void give_up_if_stuck(Now now, Effects& out);
    void tell_role(Now now, Effects& out);
    std::string evidence(Now now) const;
    void report(Now now, Effects& out);

    void on(Now now, event::Tick const&, Effects& out);
    void on(Now now, event::HeartbeatReceived const& e, Effects& out);
    void on(Now now, event::SyncUp const&, Effects& out);
    void on(Now now, event::SyncDown const&, Effects& out);
    void on(Now now, event::PeerLetsGo const&, Effects& out);
    void on(Now now, event::PeerSays const& e, Effects& out);
    void on(Now now, event::SyncReceived const& e, Effects& out);
    void on(Now now, event::Persisted const& e, Effects& out);
    void on(Now now, event::CycleDone const& e, Effects& out);
    void on(Now now, event::DiskReadDone const& e, Effects& out);
    void on(Now now, event::DiskDecisionStored const& e, Effects& out);
    void on(Now now, event::DiskDecisionsLoaded const& e, Effects& out);
    void on(Now now, event::ResourceChanged const& e, Effects& out);
    void on(Now now, event::HealthResult const& e, Effects& out);
    void on(Now now, event::NetworkState const& e, Effects& out);
    void on(Now now, event::PreconditionChanged const& e, Effects&) { reconciler.recheck(now, e.resource); }
    void on(Now now, event::CommandGiven const& e, Effects& out);
    void on(Now now, event::CommandAbandoned const& e, Effects& out);
    void on(Now now, event::EmergencyStopped const& e, Effects& out);
    void on(Now now, event::LeaveRequested const&, Effects& out);
    void on(Now now, event::Forced const& e, Effects& out);
    void on(Now now, event::Measured const& e, Effects& out);
    void on(Now now, event::FenceDone const& e, Effects& out);
    void on(Now now, event::FenceOrdered const& e, Effects& out);
};

}  // namespace clusterd
