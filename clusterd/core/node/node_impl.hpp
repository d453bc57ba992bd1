// The inside of Node, shared by node.cpp (what happens), node_adoption.cpp (a decision is acted on), node_status.cpp (what is said about it) and
// forecast.cpp. For no one else: the parts that it owns see the node through NodeView.
#pragma once

#include "clusterd/core/membership/fencing.hpp"
#include "clusterd/core/node/clean_leave.hpp"
#include "clusterd/core/node/client_reach.hpp"
#include "clusterd/core/node/frozen_groups.hpp"
#include "clusterd/core/node/handover.hpp"
#include "clusterd/core/node/leader.hpp"
#include "clusterd/core/node/mark_watch.hpp"
#include "clusterd/core/node/network_states.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/core/node/node_view.hpp"
#include "clusterd/core/node/peer_loss.hpp"
#include "clusterd/core/node/step_down.hpp"
#include "clusterd/core/node/tiebreak_watch.hpp"
#include "clusterd/core/placement/operations.hpp"
#include "clusterd/core/placement/timeline.hpp"

namespace clusterd {

// What a decision lets be on this node, told so shortly that it outlives the worker (ResumeState).
struct Entitled {
    Term term = 0;  // 0: not known
    std::uint64_t what = 0;
};

struct Node::Impl {
    Impl(StartState s, Now now);

    StartState start;
    Now last;
    ConfigPtr config;  // that counts now
    GroupsByName named = groups_by_name(config->spec);  // its groups
    Membership membership;
    Replication replication;
    Reconciler reconciler;
    Copies copies{start.self, start.incarnation, reconciler};
    Timelines timelines;
    Fencing fencing;
    Operations operations;
    SyncHealth channel{last};
    Emergency emergency{start.stop_under_way};
    NetworkStates networks;
    bool is_router_silent = false;
    ClientReach reach{start.self};
    PeerLoss peer_loss;
    std::optional<Report> peer_report;

    NodeView const view{start, last, config, named, membership, replication, reconciler, copies, channel, emergency, peer_report};
    StepDown step_down{view, membership, emergency};
    FrozenGroups frozen{view, emergency, reconciler};
    MarkWatch mark_watch{view, membership, replication};
    CleanLeave leave{view, membership};
    TiebreakWatch tiebreak{view};
    Handover handover{view, reconciler};
    Leader leader{view, handover, leave, peer_loss, replication, operations};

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
    std::set<std::string> making_way;   // what is offline here for a new configuration: for one to be decided, or for the one decided
    bool uses_seed_timing = !start.stored || (start.resume && !start.resume->newest.exists());
    std::optional<Role> told_role;
    std::int64_t role_since_wall_ms = 0;
    bool permit_told = true;            // false: a predecessor's permit, or its end, which it may not have told guard and gate of any more
    Instant prepared_for = long_ago;    // the seeking that addresses were prepared in
    std::uint32_t scheduling_delay_us = 0;
    bool came_to_rest = true;           // The last round of the last settle() changed nothing.

    NodeIndex self() const { return view.self(); }
    NodeIndex peer() const { return view.peer(); }
    Spec const& spec() const { return view.spec(); }
    bool joined() const { return view.joined(); }
    Rights rights(Now now) const;

    void surround();
    void settle(Now now, Effects& out);
    bool run_round(Now now, Effects& out);
    bool reconcile(Now now, Effects& out);
    void fence_if_needed(Now now, Effects& out);
    void enforce_permit(Now now, Effects& out, std::size_t from);
    void adopt(Now now, Effects& out);
    Entitled entitlement(Decision const& d) const;
    void stop_what_a_dead_worker_left(Effects& out);
    void stop_what_was_taken_over(Decision const* was, Decision const* is, Effects& out);
    void go_over(Now now, Effects& out);
    void drop_permit_of_seed_timing(Effects& out);
    void reported(Report const& report, std::string const& group, std::string const& resource);
    void hear(Report const& whole);
    void hear(ReportChange const& change);
    void begin_timelines(Now now, Decision const* old, Decision const& now_acting);
    void look_at_timelines(Now now, Effects& out);
    std::shared_ptr<Spec const> shared_spec() const { return {config, &config->spec}; }
    static void ask_ahead(GroupSpec const& g, Effects& out);
    void prepare_takeover(Now now, Effects& out);
    void tell_role(Now now, Effects& out);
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
    void on(Now, event::RouterSilence const& e, Effects&) { is_router_silent = e.is_silent; }
    void on(Now now, event::FilesCompared const& e, Effects&) { reconciler.on_compared(now, e); }
    void on(Now, event::ReachObserved const& e, Effects&) { reach.observe(view, e, reconciler); }
    void on(Now now, event::PreconditionChanged const& e, Effects&) { reconciler.recheck(now, e.resource); }
    void on(Now now, event::FinishingChanged const& e, Effects&) { reconciler.on_finishing(now, e); }
    void on(Now, event::StorageObserved const& e, Effects&) { copies.storage().observe(e); }
    void on(Now now, event::WritesWait const& e, Effects&) { copies.storage().note_waiting_writes(e.group, now.mono); }
    void on(Now now, event::CopyObserved const& e, Effects& out);
    void on(Now now, event::CopyCallEnded const& e, Effects& out);
    void on(Now, event::ReplicaRestartOrdered const& e, Effects&) { copies.restart_replica(e.resource); }
    void on(Now now, event::CommandGiven const& e, Effects& out);
    void on(Now now, event::CommandAbandoned const& e, Effects& out);
    void on(Now now, event::EmergencyStopped const& e, Effects& out);
    void on(Now now, event::LeaveRequested const&, Effects& out);
    void on(Now now, event::Forced const& e, Effects& out);
    void on(Now now, event::Measured const& e, Effects& out);
    void on(Now, event::FailbackObjections const& e, Effects&) { leader.note(e); }
    void on(Now, event::ChangeFacts const& e, Effects&) { leader.note(e); }
    void on(Now now, event::FenceDone const& e, Effects& out);
    void on(Now now, event::GatewayAnswered const& e, Effects& out) { membership.on_gateway_answer(now, e.sent, out); }
    void on(Now, event::AddressesProbed const& e, Effects&) {
        if (membership.on_addresses_probed(tiebreak.only_movable_groups(e))) leader.plan_again();
    }
    void on(Now now, event::FenceOrdered const& e, Effects& out);
};

}  // namespace clusterd
