// The reconciler compares what this node runs with what the decision wants of it, and works towards it: puts online, takes
// offline, restarts, gives up. It also counts failures (docs/reference/failures.md).
//
// Level-triggered: what is wanted is compared with what is, so a lost message costs time and nothing else. There may be thousands of resources and
// a step at every heartbeat: reconcile() looks at a group where something of it has changed, its time has come, or what counts for all is another.
// Promise: nothing is started without Rights.may_start, which the caller gives only with a valid permit and under a committed
// decision of the term the node is joined or alone in.
#pragma once

#include "clusterd/core/model/events.hpp"
#include "clusterd/core/reconciler/action_slices.hpp"
#include "clusterd/core/reconciler/attempts.hpp"
#include "clusterd/core/reconciler/finishing.hpp"
#include "clusterd/core/reconciler/group_agenda.hpp"
#include "clusterd/core/reconciler/group_checks.hpp"
#include "clusterd/core/reconciler/health_counter.hpp"
#include "clusterd/core/reconciler/hold_state.hpp"
#include "clusterd/core/reconciler/operator_orders.hpp"
#include "clusterd/core/reconciler/outage_clock.hpp"
#include "clusterd/core/reconciler/recovery.hpp"
#include "clusterd/core/reconciler/report_builder.hpp"
#include "clusterd/core/reconciler/restart_policy.hpp"
#include "clusterd/core/reconciler/warm_state.hpp"
#include "clusterd/core/model/status.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace clusterd {

struct Rights {
    bool may_run = false;    // the permit holds, and it isn't about to end
    bool may_start = false;  // and the decision acted on is of the present term
    bool leaving_now = false;  // a clean stop, and no able peer takes the groups
    bool peer_takes = false;   // leaving, but the peer takes what is possible there
    bool joined = false;       // the peer is a member, too
    bool fenced_in_vain = false;  // it is lost, and no device could switch it off
    Report const* peer = nullptr;  // what it says it runs; null: nothing yet
    Duration peer_unheard{0};      // for how long it has been known that only its heartbeats come, and no report
    std::uint32_t networks_down = 0, peer_networks_up = ~0U;  // One bit for each <network>.
    bool (*is_optional_move)(std::string const& cause) = nullptr;  // See placement/group_cause.hpp.
};

class Reconciler {
public:
    Reconciler(NodeIndex self, Incarnation incarnation) : self_(self), report_(self, incarnation) {}
    Reconciler(Reconciler const&) = delete;
    Reconciler& operator=(Reconciler const&) = delete;

    // A new configuration: resources that go on keep their state; new ones, and those that start anew, are to be found out.
    void configure(std::shared_ptr<Spec const> spec, Now now);
    void configure(Spec const& spec, Now now) { configure(std::make_shared<Spec const>(spec), now); }
    // Of these nothing does, or may do, anything here. Names it doesn't know do nothing.
    bool quiet(std::set<std::string> const& resources) const;
    // It is not known to be stopped, and the cluster may have started it. A resource that is only being probed after a boot is not.
    bool may_be_running(std::string const& resource) const;
    // `making_way`: not wanted, whatever the decision says of their group; another one only with another decision or after configure().
    void reconcile(Now now, Rights const& rights, Decision const* decision, std::set<std::string> const& making_way, Effects& out);
    // After so many effects, the actions of further groups wait for the next slice, which next_wakeup() announces.
    void limit_effects_per_slice(std::size_t limit) { slices_.set_limit(limit); }

    // A decision is known by its place and id: whoever changes one in place says so.
    void look_at_all();
    // These groups drain on the peer to come here, and nothing of them is left there: they are this node's already.
    void let_go(std::set<std::string> const& groups);
    // `next` is to be reconciled under instead of `before`: of groups that both say the same of nothing is new.
    void follow(Decision const& before, Decision const& next);

    void on_changed(Now now, event::ResourceChanged const& e, Effects& out);
    void on_health(Now now, event::HealthResult const& e, Effects& out);
    void on_compared(Now now, event::FilesCompared const& compared);
    void on_finishing(Now now, event::FinishingChanged const& changed);
    // Everything was ended from outside (emergency stop): what is true now has to be found out.
    void forget_states(Now now, bool proven, std::string const& why, Effects& out);
    // The state of a frozen group's resources stays unknown, and nothing is ordered for them, until they are thawed or forgotten.
    void freeze(Now now, GroupSpec const& group, std::string const& message);
    void thaw(Now now, GroupSpec const& group);
    bool is_frozen(std::string const& resource) const;
    void recheck(Now now, std::string const& resource);  // Its obstacle may have changed.
    void note_cut_off(Now now, std::string const& resource, std::string const& obstacle);  // An empty obstacle ends it.
    void hear(Report const& news);  // What is new in the peer's report.

    // For Copies (core/copies), which holds back the start of a replicated resource until its promotion is safe.
    bool hold_start(Now now, std::string const& resource, Reason const& why);  // An empty reason allows the start. True: it changed.
    bool start_is_due(std::string const& resource) const { return locals_.at(resource).start_due; }
    void block_held_start(Now now, std::string const& resource, std::string const& obstacle);
    void fail_held_start(Now now, std::string const& resource, std::string const& why, bool restart_here, Effects& out);
    void note_storage(Now now, std::string const& resource, StorageTrouble const& trouble);
    bool report_copy(std::string const& resource, CopyReport report) { return report_.set_copy(resource, std::move(report)); }

    bool anything_running() const { return sum_.running != 0; }  // or being started, stopped, or not known
    bool anything_online() const { return sum_.known != 0; }     // or being started or stopped, as far as known
    // As anything_online(), and what isn't found out counts, too, where something may have been started since all was last proven to be stopped.
    bool anything_may_be_here() const { return unseen_ ? anything_running() : anything_online(); }
    void goes_on() { unseen_ = inherited_ = true; }  // a worker before this one, of the same incarnation, may have started things
    std::uint32_t groups_online() const { return static_cast<std::uint32_t>(sum_.online); }
    Instant next_wakeup(Now now) const;
    Report const& report() const { return report_.report(); }
    // Of the group: a resource that was killed in vain, so that nothing proves that it has ended. Empty: none.
    std::string unstoppable(GroupSpec const& g) const;
    bool anything_unstoppable() const { return sum_.unstoppable != 0; }
    // For a forecast: so many restarts of it are used.
    void assume_restarts(Now now, std::string const& resource, int used);
    void assume_checks(Report const& report);  // Likewise: the groups' checks have these results, and keep them.
    bool refresh_report(Now now, DecisionId under, bool leaving, bool giving_up);  // true: it changed
    void note_shutdown() { report_.note_shutdown(); }
    using News = ReportNews;
    News const& news() const { return report_.news(); }              // what refresh_report() has changed
    SyncMessage told() const { return report_.message_for_peer(); }  // that, for the peer
    std::string const* group_of(std::string const& resource) const;  // null: it isn't known
    ResourceState state_of(std::string const& resource) const { return locals_.at(resource).state; }
    BrokenInvariant broken_invariant() const;

private:
    struct Local;
    struct Needs {  // ResourceSpec::depends with its names looked up
        Dependency::Kind kind = Dependency::Kind::all;
        Local* local = nullptr;  // of a name
        std::vector<Needs> children;
    };
    struct Local {
        ResourceSpec const* spec = nullptr;
        GroupSpec const* group = nullptr;
        std::size_t place = 0;                 // in groups_
        Needs needs;
        std::vector<Local const*> dependents;  // everything that needs it, directly or not
        ReportBuilder::Entry told;             // its part of report_
        ResourceState state = ResourceState::unknown;
        std::string message;
        std::string but;           // online, but: what its driver told since
        std::int64_t since_wall_ms = 0;
        std::uint64_t action = 0;  // under way; 0 = none
        ActionKind kind = ActionKind::probe;
        bool wanted = false;
        bool founded = true;      // what it needs, and what that needs, is online or being found out: else it is to go, and isn't started
        bool maintained = false;  // its group is in maintenance: it isn't started
        bool hands_off = false;   // and here, and it may stay: it is looked at and left alone
        Reason waits;  // for which group its own waits; none: it doesn't
        Reason held;             // Why it must not be started yet, although that may be due. See hold_start().
        bool start_due = false;  // Only `held` keeps it from being started.
        bool clone = false;      // It runs on both nodes.
        bool was_used = false;      // It has been started or found online since everything was last proven stopped.
        RestartPolicy restarts;
        HealthCounter health;
        WarmState warm;
        Attempts attempts;
        OperatorOrders orders;
        Waiting waiting;
        StorageTrouble storage;
        Repair repair;
        Freeze freeze = Freeze::none;
        HoldState hold;
        FollowedFault fault;
        Outage outage;
        bool failed_during_hold = false;
        Probation probation = Probation::none;
        bool listed_as_new = false;  // By the decision, which may not know yet that the probation has ended.

        bool on_probation() const { return probation != Probation::none; }
        bool is_needed() const { return spec->affects_group && !on_probation(); }
        // On probation, the finding in status sends the one alert.
        Severity severity_of(Severity failure) const { return on_probation() ? Severity::info : failure; }

        BrokenInvariant broken_invariant() const {
            bool const pending = state == ResourceState::online_pending || state == ResourceState::offline_pending;
            CLUSTERD_INVARIANT(!pending || action != 0);
            CLUSTERD_INVARIANT(!waiting.rechecking || (action != 0 && kind == ActionKind::probe));
            CLUSTERD_INVARIANT(!repair.pending() || state == ResourceState::online);
            CLUSTERD_INVARIANT(!health.running() || state == ResourceState::online);
            CLUSTERD_INVARIANT(!attempts.needs_kill() || (state != ResourceState::online && state != ResourceState::offline));
            CLUSTERD_INVARIANT(!hands_off || maintained);
            CLUSTERD_INVARIANT(health.checks().size() == spec->health.size());
            for (BrokenInvariant const broken : {restarts.broken_invariant(), health.broken_invariant(), warm.broken_invariant()})
                if (broken != nullptr) return broken;
            return nullptr;
        }
    };
    using Locals = std::map<std::string, Local>;

    struct Group {
        GroupSpec const* spec = nullptr;
        std::vector<Local*> members;  // in the file's order
        std::optional<std::size_t> after = {};  // its place in groups_
        Instant yields_until = forever;  // to groups of higher priority that start, too; forever: to none
        Instant stays_until = forever;   // though it is to go: stays_yet(); long_ago: no more; forever: it isn't to go
        Instant leave_at = forever;         // The end of the ride-out, while the peer is the better node.
        Local const* leaves_for = nullptr;  // The blocked resource for which a move is requested.
        std::optional<std::size_t> with = {};   // its place in groups_
        GroupChecks* checks = nullptr;          // Null if the group has no checks of its own.
        Instant awaits_checks_until = forever;  // See awaits_checks(). forever: the wait has not begun; long_ago: it is over.
        bool is_mine = false, moves_here = false;
        Finishing finishing = {};
        bool is_disturbed = false;  // A unit that the group needs is stopped or being restarted with systemctl.
        bool has_standby = false;   // As far as the owner can tell, a failover is possible.
    };
    struct CheckedGroup {
        std::size_t place = 0;  // in groups_
        GroupChecks checks;
    };
    // Of a group, as it was when something of it last changed: reconciler_report.cpp.
    struct Glance {
        struct Sum {  // of a group each is 0 or 1
            std::size_t running = 0, known = 0, online = 0, unstoppable = 0;  // known: to be running
            void add(Sum const& s) { running += s.running, known += s.known, online += s.online, unstoppable += s.unstoppable; }
            void take(Sum const& s) { running -= s.running, known -= s.known, online -= s.online, unstoppable -= s.unstoppable; }
            bool operator==(Sum const&) const = default;
        } sum;
        bool goes = false, begun = false;  // on_its_way(), begun()
    };
    // What counts for all groups.
    struct Under {
        Decision const* decision = nullptr;
        DecisionId id;
        bool may_run = false, may_start = false, leaving_now = false, peer_takes = false;
        std::uint32_t networks_down = 0;
        bool operator==(Under const&) const = default;
    };

    static constexpr Duration look_pace = std::chrono::seconds(5);  // at what isn't online in maintenance: an operator may start it by hand

    // group_order.cpp: `after` and `priority`
    void order_groups(Now now, Rights const& rights, Decision const* decision);
    void let_wait(std::size_t place, Reason const& why);
    GroupSpec const* waited_for(Group const& g, Rights const& rights, Decision const& decision) const;
    bool comes_online(std::size_t place, Rights const& rights, Decision const& decision) const;
    static bool on_its_way(Group const& g);
    static bool begun(Group const& g);

    // reconciler_group_checks.cpp
    void configure_group_checks();
    void take_group_check(Now now, event::HealthResult const& result, Effects& out);
    static GroupChecks::Presence presence_of(Group const& group);
    bool awaits_checks(Now now, Group& group, Rights const& rights, Decision const* decision);
    bool lacks_companion(Group const& group, Decision const& decision) const;

    // reconciler_warm.cpp
    std::vector<GroupSpec const*> optional_warm_move(Group const& g, Rights const& rights) const;
    bool awaits_warm_starts(Group const& g, Rights const& rights) const;
    bool stays_yet(Now now, Group& g, Rights const& rights, GroupDecision const* d);
    bool comes(GroupSpec const& g, Rights const& rights, Decision const* decision, GroupDecision const* d) const;
    static bool clones_run_here(Rights const& rights, GroupDecision const* d);
    bool outlives(Local const& l) const;
    static bool is_to_be_checked(Local const& l);

    // reconciler_finishing.cpp
    void follow_finishing(Now now, Group& group, Rights const& rights, GroupDecision const* decided, std::set<std::string> const& making_way, Effects& out);
    bool may_finish(Group const& group, Rights const& rights, GroupDecision const& decided, std::set<std::string> const& making_way) const;
    bool part_is_online(Group const& group, GroupDecision const& decided, bool warm) const;

    // reconciler_waiting.cpp
    static void note_obstacle(Now now, Local& l, event::ResourceChanged const& e);
    void begin_waiting(Now now, Local& l, bool untouched, Effects& out);
    static std::string const* shown_obstacle(Local const& l);
    static Instant next_recheck(Local const& l);
    void recheck_if_due(Now now, Local& l, Rights const& rights, Effects& out);
    static void log_waiting(Local& l, Effects& out);
    Report const* report_with_obstacles(Report const* peer) const;
    bool weigh_obstacles(Now now, Group& g, Rights const& rights, Report const* obstacles, GroupDecision const* d, Effects& out);
    Local const* better_on_peer(Group const& g, Rights const& rights, GroupDecision const& d) const;
    bool is_cut_off(Local const& subject) const;
    bool storage_trouble(Local const& subject, bool StorageTrouble::*effect) const;

    // reconciler_holds.cpp
    void follow_hold(Local& local, GroupDecision const& decided, bool is_mine, bool is_outdated) const;
    void follow_holds(Now now, Group& group, GroupDecision const& decided, bool is_mine, bool is_outdated);
    static void follow_full_filesystems(Now now, Group const& group);
    static void give_fresh_start(Now now, Local& local);
    static void take_intervention(Now now, Local& local, Intervention seen);
    static bool has_served(Now now, Local const& local);
    void take_crash(Now now, Local& local, event::ResourceChanged const& ended, Effects& out);
    bool take_failed_restart(Now now, Local& local, event::ResourceChanged const& broken, Effects& out);
    static bool lacks_space(Local const& local);
    bool is_patient(Local const& local, ActionKind kind) const;
    void start_held_unit(Local& local, Rights const& rights, Effects& out);
    bool is_excused(Local const& local) const;
    bool restarts_without_counting(Now now, Local& local, std::string const& why, bool was_online, Effects& out) const;
    void note_followed_fault(Now now, Local& local, std::string const& why, Effects& out) const;

    // reconciler_outages.cpp
    bool has_outages(Local const& local) const;
    bool is_out_of_service(Local const& local) const;
    static bool makes_progress(Local const& local);
    static bool follows_written_limit(Local const& local);
    Stay excuse_for_outage(Now now, Local const& local) const;
    void follow_outages(Now now, Group& group, Rights const& rights, Decision const* decision, Effects& out);
    bool has_service_or_hold(Now now, Group const& group) const;
    static bool spares_starts(Local const& local);
    static Instant end_of_start(Local const& local);
    static Instant failover_due(Now now, Local const& local);
    void follow_outage(Now now, Local& local, Effects& out) const;
    void ask_for_failover(Now now, Local& local, bool is_overdue, Effects& out) const;
    Severity severity_of_failure(Now now, Local& local, Severity usual) const;
    static void begin_outage(Now now, Local& local, std::string const& why);
    void count_crash(Now now, Local& local) const;
    void count_failed_check(Now now, Local& local, HealthCounter::Check const& check) const;
    void count_start(Now now, Local& local, bool has_succeeded) const;
    std::optional<Duration> limit_after_failure(Now now, Local& local, ActionKind kind) const;

    // reconciler_probation.cpp
    static void follow_probation(Now now, Group const& group, GroupDecision const& decided);
    static Instant earliest_end_of_probation(Local const& local);
    static bool has_worked(Now now, Local const& local);

    // reconciler_repair.cpp
    static bool is_repairable(Local const& l);
    bool begin_repair(Now now, Local& l, event::ResourceChanged const& e, Effects& out);
    void drive_repair(Now now, Local& l, Rights const& rights, Effects& out);
    void take_repair_result(Now now, Local& l, event::ResourceChanged const& e, Effects& out);

    // reconciler_thaw.cpp
    bool takes_first_state_after_thaw(Now now, Local& local, event::ResourceChanged const& found, Effects& out);

    // reconciler_report.cpp
    void touched(Now now, Local const& l);
    void look_over(Now now, std::size_t place);
    static Instant wakeup(Now now, Group const& g);
    static Health health_of(Local const& l);
    static ResourceState shown_state(Local const& l);
    static ResourceReport report_of(Local const& l);

    // reconciler_config.cpp
    void gather(Now now, Group& g, Locals& loose);
    Local& take_in(Now now, GroupSpec const& g, ResourceSpec const& r, Locals& loose);
    void take_places(Now now);
    static void below(Needs const& needs, std::set<Local const*>& all);
    static void note_dependent(Local const& dependent, std::vector<Needs const*>& left);
    Needs resolved(Dependency const& d);

    void find_due(Now now, Rights const& rights, Decision const* decision);
    void resume_postponed_groups();
    bool postpones(std::size_t place);
    void take_change(Now now, Local& l, event::ResourceChanged const& e, Effects& out);
    void take_health(Now now, Local& l, event::HealthResult const& e, Effects& out);
    template <class There>
    static bool fulfilled(Needs const& n, There const& there);
    template <class There>
    static bool names_any(Needs const& n, There const& there);
    template <class There>
    static bool can_stay(Local const& l, There const& there);
    static bool loses_ground(Local const& dependent, Local const& leaving);
    bool owns(std::string const& group, GroupDecision const& d) const { return d.owner == self_ || (d.draining_to == self_ && let_go_.contains(group)); }
    bool group_is_mine(GroupSpec const& g, Rights const& rights, Decision const* decision, GroupDecision const* d) const;
    void mark_wanted(Now now, Group& g, Rights const& rights, Decision const* decision, GroupDecision const* d, std::set<std::string> const& making_way);
    void count_time(Now now, Local& l, GroupDecision const* d, Effects& out);
    void take_orders(Now now, Local& l, GroupDecision const& d, bool mine, Effects& out);
    static bool hands_off(Rights const& rights, GroupDecision const* d, NodeIndex self);
    void look_only(Now now, Local& l, Effects& out);
    void drive(Now now, Local& l, Rights const& rights, Effects& out);
    bool dependents_stopped(Local const& l) const;
    bool bears_what_is_to_go(Local const& l) const;
    static bool is_idle(Local const& l) { return l.action == 0 || l.waiting.rechecking; }
    bool needs_met(Local const& l) const;     // what it needs is online: it may be started
    static void mark_founded(Group const& g);
    void act(Now now, Local& l, ActionKind kind, Effects& out);
    void set_state(Now now, Local& l, ResourceState s, std::string message, Effects& out);
    void run_checks(Local& l, bool run, Effects& out);
    void failed(Now now, Local& l, std::string const& why, bool restart_here, Effects& out);
    void give_up(Now now, Local& l, std::string const& why, bool restart_here, std::string const& evidence, Effects& out);
    static EventSubject subject(Local const& l, std::string evidence = {}) { return {l.group->name, l.spec->name, std::move(evidence)}; }
    void forgive(Local& l);

    NodeIndex self_;
    Locals locals_;
    std::shared_ptr<Spec const> spec_;  // Local and Group point into it
    std::vector<Group> groups_;     // as in spec_
    std::vector<Glance> glances_;   // as groups_
    std::map<std::string, CheckedGroup> group_checks_;
    Glance::Sum sum_;               // of them all
    bool ordered_ = false;          // some group waits for another, or has priority
    GroupAgenda agenda_;            // by places in groups_
    ActionSlices slices_;           // likewise
    Under under_;
    std::set<std::string> let_go_;  // by the peer
    std::set<std::string> have_equal_files_;  // Groups, see event::FilesCompared.
    Effects finishing_ends_;        // For the groups that a new configuration has changed, until the next reconcile().
    ReportBuilder report_;
    std::uint64_t next_action_ = 1;
    bool had_storage_trouble_ = false;  // Until then, no large group is searched for it.
    bool unseen_ = false;
    bool inherited_ = false;  // An earlier worker may have started resources.
};

// As names.hpp's: is it fulfilled, given which resources count as there?
template <class There>
bool Reconciler::fulfilled(Needs const& n, There const& there) {
    auto const child = [&](Needs const& c) { return fulfilled(c, there); };
    switch (n.kind) {
    case Dependency::Kind::name: return there(*n.local);
    case Dependency::Kind::all: return std::all_of(n.children.begin(), n.children.end(), child);
    case Dependency::Kind::any: return std::any_of(n.children.begin(), n.children.end(), child);
    }
    return false;
}

template <class There>
bool Reconciler::names_any(Needs const& n, There const& there) {
    if (n.kind == Dependency::Kind::name) return there(*n.local);
    return std::any_of(n.children.begin(), n.children.end(), [&](Needs const& c) { return names_any(c, there); });
}

// As names.hpp's.
template <class There>
bool Reconciler::can_stay(Local const& l, There const& there) {
    auto const there_or_optional = [&](Local const& n) { return there(n) || n.spec->traits.only_delays_address; };
    return fulfilled(l.needs, there) || (l.spec->traits.floating_address && names_any(l.needs, there) && fulfilled(l.needs, there_or_optional));
}

}  // namespace clusterd
