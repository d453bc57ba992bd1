#include "resources/replication/ocf/role_changes.hpp"

#include "resources/common/status_watch.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration longest_wait_for_peer = std::chrono::seconds(60);
constexpr Duration start_without_primary_grace = std::chrono::seconds(10);

// Entries of CopyState::attributes for the peer's driver.
// The server was the primary, has run without interruption since its demotion, and has seen no other primary.
constexpr char const* demotion_key = "demoted";
constexpr char const* planned_demotion = "planned";
constexpr char const* demotion_after_failure = "after-failure";
// The agent may start the server writable for its crash recovery.
constexpr char const* recovery_key = "recovering";

// A property: the node that was promoted last. It is "?" from before a promotion on another node until that has succeeded.
constexpr char const* last_primary_key = "last-primary";

// No other server can have newer data. Before the first promotion, that is the only server to which the agent gave a score.
bool is_last_primary(CrmCluster const& cluster) {
    auto const found = cluster.view.properties.find(last_primary_key);
    if (found != cluster.view.properties.end()) return found->second == cluster.names.node;
    return !cluster.view.peer || cluster.view.peer->id == 0;
}

// The limit for a notification or a wait, which leaves most of the time for the action itself.
Instant side_step_deadline(Instant deadline) {
    Instant const now = boot_now();
    return now + std::min(longest_wait_for_peer, (deadline - now) / 3);
}

bool peer_has_role(CrmCluster const& cluster, CopyRole role) {
    return cluster.view.peer && cluster.view.peer->role == role;
}

bool peer_is_not_primary(CrmCluster const& cluster) {
    return !peer_has_role(cluster, CopyRole::primary);
}

bool peer_cannot_write(CrmCluster const& cluster) {
    return peer_is_not_primary(cluster) && !(cluster.view.peer && cluster.view.peer->attributes.contains(recovery_key));
}

// The start action of the agent redis waits until it has the primary's data, even if the primary is lost meanwhile.
AgentActions::Pointless once_primary_is_lost() {
    return [seen = forever](CrmCluster const& cluster) mutable {
        if (peer_has_role(cluster, CopyRole::primary)) seen = boot_now();
        return seen != forever && boot_now() - seen > start_without_primary_grace;
    };
}

}  // namespace

// The peer's driver may be waiting for this one at the same time.
KeepWaiting RoleChanges::serving_peer_until(Instant deadline) {
    return [this, deadline] {
        deliver_peer_notification();
        return boot_now() < deadline;
    };
}

void RoleChanges::enter_role(CopyRole role, char const* demotion) {
    board_.change([&](CopyState& state) {
        state.attributes.erase(demotion_key);
        if (demotion != nullptr) state.attributes[demotion_key] = demotion;
    });
    board_.set_role(role);
}

void RoleChanges::note_death(std::string const& cause) {
    board_.change([](CopyState& state) { state.attributes.erase(demotion_key); });
    board_.set_role(CopyRole::stopped, cause);
    board_.forget_transient_attributes();
}

AgentResult RoleChanges::monitor_after_change(Instant deadline) {
    return agent_.monitor(agent_.monitor_timing(CopyRole::replica).interval, deadline);
}

Result<Done> RoleChanges::start(Instant deadline) {
    if (board_.refresh().own.role != CopyRole::stopped) return Done{};
    enter_role(CopyRole::starting);
    has_followed_ = false;
    // A replica that still follows this node would copy the data of a server that starts empty and writable.
    auto const peer_has_let_go = [](CrmCluster const& cluster) { return !cluster.view.peer || !cluster.view.peer->following; };
    board_.wait_until(peer_has_let_go, serving_peer_until(side_step_deadline(deadline)));

    OcfTransition transition = present_roles(board_.refresh());
    transition.start = only_self;
    if (auto started = start_server(deadline); !started) {
        board_.change([](CopyState& state) { state.cannot_start = true; });
        board_.set_role(CopyRole::stopped, started.error());
        return started;
    }
    agent_.notify({"post", "start", transition}, side_step_deadline(deadline));
    // A score from before the start counts only after the primary's agent has had the chance to correct it.
    if (transition.promoted.peer || transition.unpromoted.peer)
        (void)board_.notify_peer({"post", "start", transition}, serving_peer_until(side_step_deadline(deadline)));
    has_followed_ = transition.promoted.peer;
    board_.change([&](CopyState& state) {
        state.role = CopyRole::replica;
        state.following = transition.promoted.peer;
    });
    return Done{};
}

Result<Done> RoleChanges::start_server(Instant deadline) {
    AgentResult const found = agent_.monitor(Duration{0}, side_step_deadline(deadline));
    if (found.is_unpromoted()) return Done{};
    if (found.code == ocf_exit::failed_promoted && recover_primary(deadline)) return Done{};
    OcfTransition transition = present_roles(board_.refresh());
    transition.start = only_self;
    if (found.code != ocf_exit::not_running && !ocf_exit::lasting(found.code)) {
        // The agent pgsqlms runs the crash recovery of a replica when it learns that the replica is to be restarted.
        OcfTransition restart = transition;
        restart.stop = only_self;
        (found.is_promoted() || found.code == ocf_exit::failed_promoted ? restart.promoted : restart.unpromoted).self = true;
        agent_.notify({"pre", "stop", restart}, deadline);
        if (auto stopped = stop_server(restart, deadline); !stopped) return stopped;
    }
    AgentResult const started = agent_.act("start", transition, deadline, once_primary_is_lost());
    if (started.succeeded()) return Done{};
    (void)stop_server(transition, side_step_deadline(deadline));
    return Error{started.text};
}

// The agent pgsqlms starts a crashed primary writable before it demotes it. That is allowed only on the owner, and only after the
// peer has confirmed that it will not be promoted meanwhile. It returns true if the server is a replica afterwards.
bool RoleChanges::recover_primary(Instant deadline) {
    auto const is_allowed = [](CrmCluster const& cluster) {
        return cluster.view.owner && peer_is_not_primary(cluster) && !(cluster.view.peer && cluster.view.peer->id != 0);
    };
    if (!is_allowed(board_.refresh())) return false;
    OcfTransition transition = present_roles(board_.refresh());
    transition.promoted = transition.demote = transition.promote = only_self;
    board_.change([](CopyState& state) { state.attributes[recovery_key] = "yes"; });
    bool recovered = false;
    if (board_.notify_peer({"pre", "demote", transition}, serving_peer_until(side_step_deadline(deadline))) &&
        is_allowed(board_.refresh())) {
        agent_.notify({"pre", "demote", transition}, deadline);
        recovered = agent_.act("demote", transition, deadline).succeeded() && monitor_after_change(deadline).is_unpromoted();
        if (!recovered) (void)stop_server(transition, deadline);
    }
    board_.change([&](CopyState& state) {
        state.attributes.erase(recovery_key);
        if (recovered) state.attributes[demotion_key] = demotion_after_failure;
    });
    return recovered;
}

Result<Done> RoleChanges::await_peer_before_promotion(Instant deadline) {
    // When both servers start, the agents compare their data before the promotion. A failover does not wait for the old primary.
    auto const has_started = [](CrmCluster const& cluster) { return !peer_has_role(cluster, CopyRole::starting); };
    if (!has_followed_) board_.wait_until(has_started, serving_peer_until(side_step_deadline(deadline)));
    if (board_.wait_until(peer_cannot_write, serving_peer_until(side_step_deadline(deadline)))) return Done{};
    return Error{agent_.program().say("the server was not promoted, because the server on the other node may still be writable")};
}

// Pacemaker does the demotion and the promotion in one transition, and pgsqlms recognizes a switchover or a recovery by that.
OcfTransition RoleChanges::promotion_transition() {
    CrmCluster const cluster = board_.refresh();
    OcfTransition transition = present_roles(cluster);
    transition.promote = only_self;
    auto const peer_attributes = cluster.view.peer ? cluster.view.peer->attributes : std::map<std::string, std::string>();
    // In an election, pgsqlms underrates a restarted primary, because that server has received no log.
    if (cluster.own.attributes.contains(demotion_key) || is_last_primary(cluster)) {
        transition.promoted = transition.demote = only_self;
        transition.unpromoted.self = false;
    } else if (peer_attributes.contains(demotion_key) && peer_attributes.at(demotion_key) == planned_demotion) {
        transition.promoted = transition.demote = only_peer;
        transition.unpromoted.peer = false;
    }
    return transition;
}

Result<Done> RoleChanges::promote(Instant deadline) {
    if (auto ready = await_peer_before_promotion(deadline); !ready) return ready;
    OcfTransition transition = promotion_transition();
    board_.keep_peer_attributes(true);
    if (transition.promoted.peer || transition.unpromoted.peer) {
        auto const told = board_.notify_peer({"pre", "promote", transition}, serving_peer_until(side_step_deadline(deadline)));
        // The agent would wait for the vote of a peer that is listed as active.
        if (!told || !*told) transition.promoted.peer = transition.unpromoted.peer = transition.demote.peer = false;
    }
    agent_.notify({"pre", "promote", transition}, side_step_deadline(deadline));
    auto promoted = run_promote_action(transition, deadline);
    board_.keep_peer_attributes(false);
    if (!promoted) return promoted;
    enter_role(CopyRole::primary);
    board_.commit(last_primary_key, board_.refresh().names.node, serving_peer_until(side_step_deadline(deadline)));
    agent_.notify({"post", "promote", transition}, side_step_deadline(deadline));
    return Done{};
}

Result<Done> RoleChanges::run_promote_action(OcfTransition const& transition, Instant deadline) {
    CrmCluster cluster = board_.refresh();
    if (cluster.view.properties[last_primary_key] != cluster.names.node) {
        CrmReply const committed = board_.commit(last_primary_key, "?", serving_peer_until(side_step_deadline(deadline)));
        if (committed.exit_code != 0) return Error{agent_.program().say("the server was not promoted: " + committed.text)};
    }
    if (auto ready = await_peer_before_promotion(deadline); !ready) return ready;
    AgentResult const promoted = agent_.act("promote", transition, deadline);
    if (!promoted.succeeded()) return Error{promoted.text};
    return Done{};
}

Result<Done> RoleChanges::demote(bool has_failed, Instant deadline) {
    CrmCluster const cluster = board_.refresh();
    bool const was_primary = cluster.own.role == CopyRole::primary;
    OcfTransition transition = present_roles(cluster);
    transition.promoted.self = true;
    transition.unpromoted.self = false;
    transition.demote = only_self;
    // The group stays here until this call returns, so the agent may recover the primary in place.
    bool const recovers = has_failed && was_primary && cluster.view.owner && peer_is_not_primary(cluster);
    if (recovers) transition.promote = only_self;
    agent_.notify({"pre", "demote", transition}, side_step_deadline(deadline));
    AgentResult const demoted = agent_.act("demote", transition, deadline);
    if (demoted.succeeded() && monitor_after_change(deadline).is_unpromoted()) {
        agent_.notify({"post", "demote", transition}, side_step_deadline(deadline));
        char const* const demotion = has_failed ? demotion_after_failure : planned_demotion;
        has_followed_ = true;
        enter_role(CopyRole::replica, was_primary ? demotion : nullptr);
        return Done{};
    }
    // The agent pgsql stops the server in order to demote it.
    transition.stop = only_self;
    if (auto stopped = stop_server(transition, deadline); !stopped) return stopped;
    enter_role(CopyRole::stopped);
    return Done{};
}

Result<Done> RoleChanges::stop(Instant deadline) {
    OcfTransition transition = present_roles(board_.refresh());
    transition.stop = only_self;
    agent_.notify({"pre", "stop", transition}, side_step_deadline(deadline));
    if (auto stopped = stop_server(transition, deadline); !stopped) return stopped;
    enter_role(CopyRole::stopped);
    return Done{};
}

// A server whose processes were killed counts as stopped, even if its agent refuses to stop a crashed server.
Result<Done> RoleChanges::stop_server(OcfTransition const& transition, Instant deadline) {
    Instant const kill_at = deadline - std::min<Duration>(std::chrono::seconds(5), (deadline - boot_now()) / 4);
    AgentResult const stopped = agent_.act("stop", transition, kill_at);
    auto const say = [this](std::string const& what) { return agent_.program().say(what); };
    DriverOutcome const killed = end_processes(context_.guard, board_.refresh().names.resource, say);
    if (killed.state != ResourceState::offline) return Error{killed.message};
    if (stopped.succeeded()) return Done{};
    board_.forget_transient_attributes();
    AgentResult const left = agent_.monitor(Duration{0}, deadline);
    if (left.is_promoted() || left.is_unpromoted()) return Error{stopped.text};
    return Done{};
}

Result<Done> RoleChanges::kill(std::string const& cause, Instant deadline) {
    CrmCluster const cluster = board_.refresh();
    if (auto const left = context_.guard.kill_all(cluster.names.resource); !left) return left.failure();
    OcfTransition transition = present_roles(cluster);
    transition.stop = only_self;
    if (auto stopped = stop_server(transition, deadline); !stopped) return stopped;
    note_death(cause);
    return Done{};
}

void RoleChanges::follow(Instant deadline) {
    has_followed_ = true;
    board_.change([](CopyState& state) { state.attributes.erase(demotion_key); });
    agent_.notify({"post", "promote", {.unpromoted = {true, true}, .promote = only_peer}}, deadline, peer_is_not_primary);
    board_.change([](CopyState& state) { state.following = state.role == CopyRole::replica; });
}

// A failover does not spend time on telling the agent about a lost peer.
void RoleChanges::unfollow(Instant deadline) {
    if (CrmCluster const cluster = board_.refresh(); cluster.view.peer && peer_is_not_primary(cluster)) {
        OcfTransition const demotion{.promoted = only_peer, .unpromoted = only_self, .demote = only_peer};
        agent_.notify({"post", "demote", demotion}, side_step_deadline(deadline));
    }
    board_.change([](CopyState& state) { state.following = false; });
}

void RoleChanges::peer_has_stopped() {
    OcfTransition const stop{.promoted = only_self, .unpromoted = only_peer, .stop = only_peer};
    agent_.notify({"post", "stop", stop}, boot_now() + longest_wait_for_peer);
}

void RoleChanges::deliver_peer_notification() {
    board_.take_notification([this](Notification const& notification) {
        CopyRole const role = board_.refresh().own.role;
        if (role != CopyRole::primary && role != CopyRole::replica) return false;
        agent_.notify(notification, boot_now() + longest_wait_for_peer);
        if (role != CopyRole::primary) return true;
        // The primary's monitor sets the score of the replica. The regular monitor deals with any failure.
        OcfMonitor const timing = agent_.monitor_timing(role);
        agent_.monitor(timing.interval, boot_now() + timing.timeout);
        return true;
    });
}

}  // namespace clusterd
