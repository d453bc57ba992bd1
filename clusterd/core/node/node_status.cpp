// What a node says about itself and its pair. Reads, decides nothing.
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/placement/check_rules.hpp"
#include "clusterd/core/placement/group_role.hpp"
#include "clusterd/core/placement/failover_policy.hpp"
#include "clusterd/core/placement/group_cause.hpp"
#include "clusterd/core/model/last_node.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/core/node/copy_status.hpp"
#include "clusterd/core/node/hold_status.hpp"
#include "clusterd/core/node/node_impl.hpp"
#include "clusterd/core/model/warm.hpp"

#include <algorithm>

namespace clusterd {

namespace {

GroupState state_of(GroupSpec const& g, NodeIndex owner, Report const* r) {
    int online = 0, offline = 0, up = 0, down = 0, failed = 0, unknown = 0;
    for (auto const& spec : g.resources) {
        auto const it = r ? r->resources.find(spec.name) : decltype(r->resources.find(spec.name)){};
        auto const s = r && it != r->resources.end() ? it->second.state : ResourceState::unknown;
        if (!spec.possible[at(owner)] && s == ResourceState::offline) continue;  // the other site's address
        switch (s) {
        case ResourceState::online: ++online; break;
        case ResourceState::offline: ++offline; break;
        case ResourceState::online_pending: ++up; break;
        case ResourceState::offline_pending: ++down; break;
        case ResourceState::failed: ++failed; break;
        case ResourceState::unknown: ++unknown; break;
        }
    }
    if (down > 0) return GroupState::offline_pending;
    if (up > 0) return GroupState::online_pending;
    if (failed > 0 && online == 0) return GroupState::failed;
    if (unknown > 0) return GroupState::unknown;
    if (online > 0) return offline + failed > 0 ? GroupState::partial_online : GroupState::online;
    return GroupState::offline;
}

NodeState peer_state(Membership const& m, Now now) {
    if (m.peer_heard(now)) return m.peer().role == Role::seeking ? NodeState::seeking : NodeState::up;
    return m.role() == Role::alone ? NodeState::down : NodeState::unknown;
}

// What the peer echoes is long past, though its own heartbeats come.
bool hears_one_way(Membership const& m, Spec const& spec, Now now) {
    Echo const& echo = m.peer().echo;
    bool const echoed = echo.incarnation == m.incarnation() && now.mono - echo.sent < 3 * spec.timing.suspect;
    return m.peer_heard(now) && m.role() != Role::joined && !echoed && now.mono - m.seeking_since() > 3 * spec.timing.suspect;
}

QuorumState quorum_state(Membership const& m, Spec const& spec, Now now, Decision const* acting) {
    if (!spec.quorum_disk) return QuorumState::none;
    if (m.disk_busy() && now.mono - m.disk_busy_since() > spec.timing.permit) return QuorumState::failed;
    if (!m.disk_usable()) return QuorumState::failed;
    if (acting && acting->stores[at(Voter::quorum_disk)] != m.disk_id() && !has_one_vote(*acting)) return QuorumState::failed;
    if (acting && acting->watched_disk != 0 && acting->watched_disk != m.disk_id()) return QuorumState::failed;
    if (m.disk_busy() && now.mono - m.disk_busy_since() > spec.timing.permit / 5) return QuorumState::slow;
    // A joined node only reads. Its cycles may be days old, so they count only while the reads are slow too.
    if (m.role() == Role::joined && m.disk_took() <= spec.timing.permit / 5) return QuorumState::ok;
    return m.cycle_p99() > spec.timing.permit / 5 ? QuorumState::slow : QuorumState::ok;
}

void fill_groups(Node::Impl const& n, Now now, Status& s);

// Why this node has given up its permit, or what it waits for to do so.
void warn_of_departure(Node::Impl const& n, Status& s) {
    std::string const& self = name_of(n.spec(), n.self());
    std::string const& peer = name_of(n.spec(), n.peer());
    char const* const remove = "Stop the resource manually, or reboot this node.";
    char const* const repair = "Free some space in the state directory, or repair the directory's filesystem.";
    auto const warn = [&](std::string const& what, std::string const& next) { s.warn(Cause::permit_released, self + " " + what + ".", next); };
    StepDown::Trigger const trigger = n.step_down.trigger();
    std::string const problem = text_of(n.step_down.problem());
    if (n.step_down.state() == StepDown::State::stepped_down) {
        char const* const wait = "This node rejoins automatically when the TCP connection between the nodes works.";
        warn("released its permit to run resources, because " + problem, trigger == StepDown::Trigger::sync_channel_down ? wait : trigger == StepDown::Trigger::store_unwritable ? repair : remove);
    } else if (n.step_down.state() == StepDown::State::draining) {
        warn("will release its permit to run resources after moving its other groups to " + peer + ", because " + problem, remove);
    } else if (n.membership.handing_down()) {
        std::string const vote = disk_or_witness(n.spec().quorum_disk.value_or(""));
        warn("will step down in favour of " + peer + " after writing the latest cluster state to the " + vote,
             "If this warning stays, check that this node can write to the " + vote + ".");
    } else if (n.step_down.waits_for_peer_store()) {
        warn("cannot store the cluster state, and will step down when " + peer + " is ready to take over", repair);
    }
    if (n.emergency.leftovers()) {
        s.warn(Cause::leftover_process, "No resource can start on this node: a resource that was killed is still present.",
               "'" + ctl_step("events") + "' names the resource. Stop the resource manually, or reboot this node.");
    }
}

// Joined nodes need no warning: the outdated data has one, and the votes return with it.
void warn_of_last_node(Node::Impl const& n, Status& s) {
    std::string const& peer = name_of(n.spec(), n.peer());
    std::string const vote = disk_or_witness(n.spec().quorum_disk.value_or(""));
    if (n.membership.role() == Role::seeking && s.facts.vote_returned) {
        s.warn(Cause::vote_returned, "The data on this node is outdated, so " + peer + " has the only vote. This node cannot start any group until " + peer + " is up.");
    } else if (n.membership.role() == Role::alone && n.membership.is_last_node() && !n.membership.forced()) {
        s.warn(Cause::only_vote, "The data on " + peer + " is outdated, so this node has the only vote, and keeps running without the " + vote + ". After a restart, it needs the " + vote + " or " + peer + " once.",
               "Bring " + peer + " back. The votes return when its data has caught up.");
    }
}

void warn_of_votes(Node::Impl const& n, Status& s) {
    std::string const& peer = name_of(n.spec(), n.peer());
    if (n.membership.forced()) {
        s.warn(Cause::quorum_forced, "This node is running without the third vote and without the other node, because an operator has forced quorum. If " + peer + " starts and cannot reach this node, it may run the groups too.",
               "Keep " + peer + " off until you have checked the links between the nodes. Then power it on." + (n.spec().quorum_disk ? " Restore the " + disk_or_witness(*n.spec().quorum_disk) + " after the nodes have joined." : ""));
    }
    DecisionPtr const& acting = n.replication.acting();
    if (n.replication.has_lost_vote() || (acting && acting->watched_disk != 0)) return warn_of_last_node(n, s);
    if (!acting || !has_one_vote(*acting)) return;
    if (n.membership.only_vote()) {
        s.warn(Cause::only_vote, peer + " was stopped, and this node now holds the only vote.",
               advice_from("Start clusterd on {} while this node is up. The stopped node cannot start any group without this node. Run there: {}", {peer, shell_step("systemctl start clusterd", First::work_done, peer)}));
    } else {
        s.warn(Cause::vote_returned, "This node was stopped while " + peer + " kept running with the only vote. This node cannot start any group until " + peer + " is up.");
    }
}

void warn_of_peer(Node::Impl const& n, Now now, Status& s) {
    Membership const& m = n.membership;
    std::string const& peer = name_of(n.spec(), n.peer());
    std::string const port = std::to_string(s.facts.port);
    if (m.peer_heard(now) && m.peer_is_of_another_cluster()) {
        s.warn(Cause::other_cluster, peer + " has the stored state of a different cluster with the same name, so the two nodes cannot join.",
               "Decide which node's state and configuration to keep. On the other node, stop clusterd, move the contents of the state directory to another directory, and start clusterd again.");
    }
    if (m.peer_heard(now) && m.peer().abstains && !s.nodes[at(n.peer())].leaving) {
        s.warn(Cause::peer_released_permit, peer + " released its permit to run resources.", "Run '" + ctl_step("status", First::nothing, peer) + "' on " + peer + " to see why.");
    }
    if (Reason const& why = n.fencing.problem()) {
        s.warn(Cause::fencing, text_of(why) + ".", "If you are certain that " + peer + " is off, run: " + ctl_step("fence confirm " + peer, First::peer_off));
    }
    if (hears_one_way(m, n.spec(), now) || m.deaf_peer(now) != nullptr) {
        s.warn(Cause::one_way_links, "Heartbeats from " + peer + " arrive, but " + peer + " receives none from this node: every link works in one direction only.",
               "Check the cables and firewalls on the way to " + peer + " (UDP port " + port + ").");
    }
    if (n.joined() && !n.channel.works() && now.mono - n.view.sync_down_since() > m.talk_patience()) {
        s.warn(Cause::sync_blocked, "The TCP connection to " + peer + " is down, although heartbeats arrive. No group can move.",
               "Allow TCP port " + port + " between the nodes, in both directions.");
    }
    Instant const sent = n.replication.unanswered_since();
    if (n.joined() && sent != forever && now.mono - sent > 2 * n.spec().timing.permit) {
        std::string const seconds = std::to_string(to_ms(now.mono - sent) / 1000);
        s.warn(Cause::peer_not_storing, peer + " has not stored the cluster state update that was made " + seconds + " s ago, so no further update can be made.",
               "Run '" + ctl_step("status", First::nothing, peer) + "' and '" + ctl_step("events", First::nothing, peer) + "' on " + peer + ". If that node runs an older clusterd, upgrade clusterd on that node.");
    }
}

void warn_of_this_node(Node::Impl const& n, Status& s) {
    Membership const& m = n.membership;
    Spec const& spec = n.spec();
    if (n.replication.blocked()) s.warn(Cause::decision_blocked, text_of(n.replication.blocked()));
    for (std::size_t i = 0; i < n.networks.size(); ++i) {
        if (!n.networks.is_down(i)) continue;
        std::string const& interface = spec.networks[i].interface;
        s.warn(Cause::network_down, "network " + spec.networks[i].name + (interface.empty() ? "" : " (" + interface + ")") + " is down on this node");
    }
    Timing const& t = spec.timing;
    if (2 * t.suspect + 2 * m.cycle_p99() + m.fsync_p99() + t.kill < t.permit) return;
    std::string const vote = disk_or_witness(spec.quorum_disk.value_or(""));
    s.warn(Cause::quorum_slow,
           "The " + vote + " or the state directory is too slow for these timings (a write and read of the " + vote + " takes " + std::to_string(to_ms(m.cycle_p99())) +
               " ms, an fsync " + std::to_string(to_ms(m.fsync_p99())) + " ms).",
           "See '" + ctl_step("show timing") + "'. Use faster storage, or increase the attribute 'permit' of <timing>.");
}

// The facts that the core knows. The shell adds those that come from its own observations (programs/worker/api/observations.hpp).
StatusFacts core_facts(Node::Impl const& n, Now now) {
    Membership const& m = n.membership;
    DecisionPtr const& stored = n.replication.stored();
    Instant const started = m.resume(now).started;
    Duration const start_takes = std::max<Duration>(3 * n.spec().timing.permit, std::chrono::seconds(3));
    StatusFacts facts;
    facts.known = true;
    facts.starting = now.mono - started < start_takes && (m.role() != Role::seeking || m.permit_end() == long_ago) && n.step_down.state() != StepDown::State::stepped_down;
    facts.has_state = stored != nullptr;
    facts.has_vote = stored && stored->stores[at(n.self())] == n.start.store;
    facts.vote_returned = stored && has_one_vote(*stored) && !m.only_vote();
    if (n.replication.has_lost_vote() || (stored && takes_vote_of(*stored, n.self()))) facts.has_vote = false, facts.vote_returned = true;
    if (DecisionPtr const& acting = n.replication.acting(); acting && m.role() == Role::alone && n.spec().has_marker)
        if (GroupSpec const* const open = group_open_to(*acting, n.peer())) facts.group_open_to_peer = open->name;
    facts.peer_has_state = m.peer_heard(now) && m.peer().newest.exists();
    facts.peer_reads_disk = m.peer_heard(now) && m.peer().disk_ok;
    facts.disk_has_history = m.own_slot().newest.exists() || m.peer_slot().newest.exists();
    if (auto const& links = n.spec().nodes[at(n.self())].links; !links.empty()) facts.port = links.front().port;
    return facts;
}

}  // namespace

RoleFacts Node::role_facts() const {
    return {impl_->reconciler.report(), impl_->replication.acting().get(), impl_->view.may_run(), impl_->view.may_start()};
}

Status Node::status(Now now) const {
    Impl const& n = *impl_;
    Membership const& m = n.membership;
    Spec const& spec = n.spec();
    DecisionPtr const& acting = n.replication.acting();
    Status s;
    s.cluster = spec.cluster;
    s.self = n.self();
    s.facts = core_facts(n, now);
    s.role = m.role();
    s.decision = id_of(acting);
    if (acting) s.origin = acting->origin, s.confirm_until = acting->unconfirmed.until_wall_ms, s.old_copies = n.view.newest_known()->old_copies;
    s.term = m.term();
    // What membership has last looked at may be over by now: a status is asked for at any time.
    bool const permitted = m.permitted(now);
    if (m.role() != Role::seeking && permitted) s.leader = m.role() == Role::alone ? n.self() : leader_of(m.term());
    s.permit = m.permit_source(now);
    s.role_since_wall_ms = n.role_since_wall_ms;
    s.permit_remaining_ms = permitted ? to_ms(m.permit_end() - now.mono) : 0;
    for (auto i : {NodeIndex::a, NodeIndex::b}) {
        NodeStatus& node = s.nodes[at(i)];
        node.name = name_of(spec, i);
        bool const own = i == n.self();
        node.incarnation = own ? m.incarnation() : m.peer_incarnation();
        node.state = own ? (m.role() == Role::seeking ? NodeState::seeking : NodeState::up) : peer_state(m, now);
        node.paused = acting && acting->paused[at(i)];
        if (node.paused && node.state == NodeState::up) node.state = NodeState::paused;
        node.flapping = acting && flaps(*acting, i, now.wall_ms);
        node.leaving = own ? n.leave.requested() : m.peer_heard(now) && n.peer_report && n.peer_report->leaving && n.peer_report->incarnation == node.incarnation;
        if (own || m.peer_heard(now)) {
            node.scheduling_delay = std::chrono::microseconds(own ? m.surroundings().scheduling_delay_us : m.peer().scheduling_delay_us);
            Duration const disk = own ? m.disk_took() : std::chrono::microseconds(m.peer().disk_latency_us);
            if (disk.count() > 0) node.disk_latency = disk;
        }
        if (node.scheduling_delay >= spec.timing.suspect / 2)
            s.warn(Cause::cpu_starved, "clusterd on " + node.name + " had to wait " + std::to_string(to_ms(node.scheduling_delay)) + " ms for the processor within the last second. After " +
                                           std::to_string(to_ms(spec.timing.suspect)) + " ms, the other node suspects that the delayed node is lost.");
        for (auto const& l : spec.nodes[at(i)].links) node.links.push_back({l.address, false, -1});
    }
    warn_of_unfinished_change(n.view, s);
    s.quorum.disk = spec.quorum_disk.value_or("");
    s.quorum.state = quorum_state(m, spec, now, acting.get());
    if (s.quorum.state == QuorumState::failed) s.quorum.message = m.disk_error();
    if (s.quorum.state == QuorumState::failed && m.disk_usable() && acting && acting->stores[at(Voter::quorum_disk)] != m.disk_id()) {
        s.quorum.message = m.disk_fresh() ? "it is new, and has no vote until both nodes are joined and can read it"
                                          : "it is not the " + disk_or_witness(s.quorum.disk) + " that the cluster has registered";
        s.facts.disk_fault = DiskFault::no_vote;
    }
    if (s.quorum.state == QuorumState::failed && s.quorum.message.empty()) s.quorum.message = "does not respond";
    s.quorum.latency_ms = m.cycle_p99().count() == 0 ? -1 : to_ms(m.cycle_p99());
    if (spec.quorum_disk) {
        s.quorum.slots[at(n.self())] = m.own_slot();
        s.quorum.slots[at(n.peer())] = m.peer_slot();
    }
    fill_groups(n, now, s);
    add_copies_to_status(n.view, s);
    if (m.worst_margin() != Duration::max()) s.worst_margin_ms = to_ms(m.worst_margin());
    warn_of_departure(n, s);
    warn_of_votes(n, s);
    if (n.frozen.is_frozen()) {
        std::int64_t const minutes = (to_ms(n.frozen.next_wakeup() - now.mono) + 59'999) / 60'000;
        s.warn(Cause::groups_frozen, "This node has frozen " + n.frozen.names() + ". The processes continue when it has quorum again, unless " + n.view.peer_name() + " has taken over. In " + std::to_string(minutes) + " min, they are killed.");
    }
    n.tiebreak.add_to_status(now, n.fencing, s);
    warn_of_peer(n, now, s);
    warn_of_this_node(n, s);
    return s;
}

namespace {

void fill_groups(Node::Impl const& n, Now now, Status& s) {
    auto const reports = n.view.known_reports();
    DecisionPtr const acting = n.view.newest_known();
    PlanView const view = n.leader.plan_view(now);
    s.groups.reserve(n.spec().groups.size());
    for (auto const& g : n.spec().groups) {
        GroupStatus group;
        group.name = g.name;
        group.failover_limit = g.failover_limit;
        group.failover_backoff = g.failover_backoff;
        group.with = g.with;
        group.checks = check_status(g, reports);
        group.protection = protection_of(g, !n.spec().watchdog.device.empty());
        group.shared_disk = has_shared_disk(g);
        group.resources.reserve(g.resources.size());
        Report const* r = &n.reconciler.report();
        GroupDecision const* d = nullptr;
        if (acting) {
            auto const it = acting->groups.find(g.name);
            if (it != acting->groups.end()) d = &it->second;
        }
        std::int64_t stale = 0;
        if (d) {
            group.owner = d->owner;
            group.draining_to = d->draining_to;
            group.wanted_online = d->wanted_online;
            group.cause = describe_cause(d->cause);
            group.note = placement_note(view, *acting, g);
            group.maintenance_until = d->maintenance_until;
            group.failovers_in_window = static_cast<int>(d->failovers.size());
            for (auto const& f : d->failovers) group.failovers_until.push_back(f.wall_ms + to_ms(g.failover_period));
            r = reports[at(d->owner)];
            if (!r && n.peer_report) stale = std::max<std::int64_t>(1, to_ms(now.mono - n.membership.peer_last_heard()));
        }
        for (auto const& spec : g.resources) {
            ResourceStatus e;
            e.name = spec.name;
            e.type = spec.type;
            e.stale_ms = stale;
            e.held_offline = d && d->held_offline.contains(spec.name);
            if (r) {
                auto const it = r->resources.find(spec.name);
                if (it != r->resources.end()) e.report = it->second;
            } else {
                e.report.message = "no report from its node";
            }
            if (Report const* const standby = d && is_clone(spec) ? reports[at(other(d->owner))] : nullptr; standby && standby->resources.contains(spec.name))
                e.on_standby = standby->resources.at(spec.name);
            group.resources.push_back(std::move(e));
        }
        group.state = d ? state_of(g, d->owner, r) : GroupState::offline;
        if (d) add_holds_to_status(now, g, *d, group, s);
        s.groups.push_back(std::move(group));
    }
}

}  // namespace

}  // namespace clusterd
