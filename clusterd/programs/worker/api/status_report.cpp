#include "clusterd/programs/worker/api/status_report.hpp"

#include "clusterd/adapters/gate/pace.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/protection.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/diagnosis/failover_verdict.hpp"
#include "clusterd/duties/background_pause.hpp"
#include "clusterd/programs/worker/votes/vote_trouble.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <utility>

namespace clusterd {
namespace {

bool is_reachable(NodeStatus const& node) {
    return node.state != NodeState::down && node.state != NodeState::unknown;
}

bool is_member(NodeStatus const& node) {
    return node.state == NodeState::up || node.state == NodeState::paused;
}

bool has_warning(Status const& status, Cause cause) {
    return std::ranges::any_of(status.typed_warnings, [cause](Finding const& warning) { return warning.cause == cause; });
}

// Removes a warning of the core that the worker can explain better.
void withdraw_warning(Status& status, Cause cause) {
    for (Finding const& warning : status.typed_warnings)
        if (warning.cause == cause) std::erase(status.warnings, warning.line());
    std::erase_if(status.typed_warnings, [cause](Finding const& warning) { return warning.cause == cause; });
}

void warn_of_each(Status& status, Cause cause, std::vector<std::string> messages) {
    for (std::string& message : messages) status.warn(cause, std::move(message));
}

void warn_unless_empty(Status& status, Cause cause, std::string message) {
    if (!message.empty()) status.warn(cause, std::move(message));
}

std::string cause_of_newest(std::vector<EventRecord const*> const& events) {
    if (events.empty()) return {};
    return events.back()->links.cause.empty() ? events.back()->message : events.back()->links.cause;
}

// A node without quorum knows only that a group does not run here. The peer may have taken the group since the last decision.
void mark_groups_unknown(Status& status) {
    if (status.role != Role::seeking || status.permit != PermitSource::none) return;
    for (GroupStatus& group : status.groups) {
        if (group.state != GroupState::offline) continue;
        group.state = GroupState::unknown;
        for (ResourceStatus& resource : group.resources)
            if (resource.report.state == ResourceState::offline) resource.report.state = ResourceState::unknown;
    }
}

void add_floating_addresses(Spec const& spec, Status& status) {
    std::map<std::string_view, std::string_view> addresses;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            if (!resource.traits.floating_address) continue;
            auto const found = resource.attributes.find("address");
            if (found == resource.attributes.end() || found->second.find('=') != std::string::npos) continue;
            addresses[resource.name] = std::string_view(found->second).substr(0, found->second.find('/'));
        }
    for (GroupStatus& group : status.groups)
        for (ResourceStatus& resource : group.resources)
            if (auto const found = addresses.find(resource.name); found != addresses.end()) resource.address = found->second;
}

// The duties fill in the numbers.
void add_data_directories(Spec const& spec, Status& status) {
    for (std::size_t index = 0; index < status.groups.size(); ++index) {
        GroupSpec const& group = spec.groups[index];
        for (ResourceSpec const& resource : group.resources) {
            if (resource.type != "data") continue;
            char const* const storage = resource.traits.copied ? "copy" : rests_on_mirror(group, resource) ? "mirror" : "shared";
            status.groups[index].data.push_back({resource.name, resource.attributes.at("path"), storage});
        }
    }
}

void warn_of_mtu(Status& status, LinkInfo const& link, int mtu) {
    int const headers = link.peer_address.find(':') == std::string::npos ? 28 : 48;  // The IP and ICMP headers.
    status.warn(
        Cause::mtu_mismatch,
        fmt::format("The link to {} passes heartbeats, but the TCP connection between the nodes stalls whenever more data is sent. "
                    "Full-size packets are probably dropped because of an MTU mismatch{}.",
                    link.peer_address, mtu > 0 ? fmt::format(" (this node uses MTU {})", mtu) : ""),
        fmt::format(
            "Set the same MTU on both nodes and on every switch or tunnel between the nodes. To test the MTU: ping -M do -s {} {}",
            (mtu > 0 ? mtu : 1500) - headers, link.peer_address));
}

bool has_lost_heartbeats(Links const& links, Instant now) {
    constexpr Duration loss_is_recent_for = std::chrono::seconds(15);
    int const count = static_cast<int>(links.info().size());
    for (int link = 0; link < count; ++link)
        if (links.up(link) && links.last_gap(link) > now - loss_is_recent_for) return true;
    return false;
}

}  // namespace

StatusReport::StatusReport(NodeIndex self, Sources const& sources, std::vector<Reason> start_warnings)
    : self_(self), from_(sources), start_warnings_(std::move(start_warnings)) {}

Status StatusReport::status() const {
    Now const now = from_.loop.now();
    Status status = from_.node.status(now);
    add_links(now, status);
    add_sync_warnings(now, status);
    add_quorum(now, status);
    status.fences = from_.fences.status();
    add_restart_expiry(now, status);
    mark_groups_unknown(status);
    add_floating_addresses(from_.node.spec(), status);
    add_data_directories(from_.node.spec(), status);
    add_node_warnings(now, status);
    Readinesses const inspected = from_.standby.inspected();
    for (Finding const& each : from_.standby.warnings(inspected, is_member(status.nodes[at(other(self_))]))) status.warn(each);
    from_.duties.complete(status);
    add_failover_verdicts(status, from_.node.spec(), inspected);
    return status;
}

void StatusReport::add_links(Now now, Status& status) const {
    Timing const& timing = from_.node.spec().timing;
    auto const links = from_.heartbeats.links().info();
    bool rejected = false;
    for (std::size_t index = 0; index < links.size(); ++index) {
        LinkInfo const& link = links[index];
        for (NodeStatus& node : status.nodes) {
            if (index >= node.links.size()) continue;
            node.links[index].up = link.up;
            node.links[index].last_heard_ms = link.last_heard == long_ago ? -1 : to_ms(now.mono - link.last_heard);
        }
        rejected = rejected || (!link.up && link.last_packet != long_ago && now.mono - link.last_packet < timing.suspect);
    }
    warn_of_each(status, Cause::packets_dropped, from_.heartbeats.links().warnings());
    NodeStatus const& peer = status.nodes[at(other(self_))];
    status.facts.peer_rejected = rejected && !is_reachable(peer);
    if (is_reachable(peer)) return;
    if (!from_.observations.peer_ran_unheard()) status.facts.peer_stopped_wall_ms = from_.recorder.history().stopped_at(peer.name);
    // The core accepts a peer only after that peer has acknowledged one of this node's heartbeats.
    if (from_.observations.heartbeats_for(now.mono, timing) > 3 * timing.suspect)
        status.warn(Cause::one_way_links,
                    fmt::format("Heartbeats arrive from {0}, but {0} receives none from this node: every link works in one "
                                "direction only.",
                                peer.name),
                    fmt::format("Check the cables and firewalls on the way to {} (UDP port {}).", peer.name, status.facts.port));
}

void StatusReport::add_sync_warnings(Now now, Status& status) const {
    NodeStatus const& peer = status.nodes[at(other(self_))];
    // TCP needs both directions, so its failure needs no warning of its own then.
    if (!is_reachable(peer) || has_warning(status, Cause::one_way_links)) return;
    Timing const& timing = from_.node.spec().timing;
    SyncInfo const sync = from_.replica.info();
    Duration const tolerated = std::max<Duration>(std::chrono::seconds(3), 3 * timing.suspect);
    bool const is_down = from_.observations.sync_down_for(now.mono, timing) > tolerated;
    bool const is_lossy = has_lost_heartbeats(from_.heartbeats.links(), now.mono);
    if (!sync.stall && !is_down && !(is_lossy && has_warning(status, Cause::sync_blocked))) return;
    withdraw_warning(status, Cause::sync_blocked);
    withdraw_warning(status, Cause::peer_not_storing);
    if (sync.stall)
        return warn_of_mtu(status, from_.heartbeats.links().info().at(static_cast<std::size_t>(sync.stall->link)), sync.stall->mtu);
    if (is_lossy)
        return status.warn(
            Cause::sync_blocked,
            fmt::format("The TCP connection between the nodes is down, so no group can move. Heartbeats from {} have "
                        "been lost too, so the network is losing packets.",
                        peer.name),
            "Check 'ip -s link' on both nodes, and the cables and switch ports.");
    status.warn(
        Cause::sync_blocked,
        fmt::format("The TCP connection between the nodes is down, and only heartbeats (UDP) come from {}, so no group can move{}.",
                    peer.name, sync.problem.empty() ? "" : " (" + sync.problem + ")"),
        fmt::format("Allow TCP port {} between the nodes. {} connects to {}.", status.facts.port, status.nodes[1].name,
                    status.nodes[0].name));
}

void StatusReport::add_quorum(Now now, Status& status) const {
    QuorumDisk const* const disk = from_.quorum.disk();
    if (disk == nullptr) return;
    QuorumHealth const health = disk->health();
    auto const trouble = trouble_of_readable_vote(from_.node, status, health);
    status.facts.disk_checked = health.state != QuorumState::none;
    if (health.state == QuorumState::uninitialised || (health.state == QuorumState::failed && !health.message.empty())) {
        status.quorum.state = health.state;
        status.quorum.message = health.message;
        status.facts.disk_fault = health.fault;
    } else if (health.state == QuorumState::slow && status.quorum.state == QuorumState::ok) {
        status.quorum.state = QuorumState::slow;
        status.quorum.message = health.message;
    }
    if (status.facts.disk_fault != DiskFault::no_vote) status.facts.disk_fault = health.fault;
    if (trouble) {
        status.quorum.message = trouble->message;
        if (!health.only_writes_fail && health.fault != DiskFault::refused) status.facts.disk_fault = DiskFault::no_vote;
        status.warn(Cause::quorum_unusable,
                    fmt::format("The {} can't be used: {}.", disk_or_witness(status.quorum.disk), trouble->message),
                    trouble->advice() + ".");
    }
    from_.observations.complete(now, from_.node.spec().timing, status);
    if (!health.warning.empty()) status.warn(Cause::quorum_setup, disk_or_witness(status.quorum.disk) + ": " + health.warning);
    auto const cycles = disk->latency();
    auto const latency = cycles.count > 0 ? cycles : disk->read_latency();
    if (latency.count > 0) status.quorum.latency_ms = to_ms(latency.p50);
}

// A node reports only how many restarts count against the limit. Their times and causes come from its events, which both nodes
// have.
void StatusReport::add_restart_expiry(Now now, Status& status) const {
    // By node. The history is searched only if it is needed.
    std::array<std::optional<History::ByResource>, 2> restarts;
    for (std::size_t group_index = 0; group_index < status.groups.size(); ++group_index) {
        GroupStatus& group = status.groups[group_index];
        if (!group.owner) continue;
        auto& times = restarts[at(*group.owner)];
        for (std::size_t index = 0; index < group.resources.size(); ++index) {
            ResourceStatus& resource = group.resources[index];
            auto const count = static_cast<std::ptrdiff_t>(resource.report.restarts_in_window);
            if (count == 0) continue;
            if (!times) times = from_.recorder.history().by_resource(EventKind::restarted, status.nodes[at(*group.owner)].name);
            std::int64_t const period = to_ms(from_.node.spec().groups[group_index].resources[index].restart.period);
            auto& until = resource.restarts_until;
            auto const& events = (*times)[resource.name];
            for (EventRecord const* const event : events)
                if (event->time_ms + period > now.wall_ms) until.push_back(event->time_ms + period);
            resource.last_failure = cause_of_newest(events);
            if (std::ssize(until) > count) until.erase(until.begin(), until.end() - count);
        }
    }
}

void StatusReport::add_enforcement(Status& status) const {
    Watchdog const& watchdog = from_.enforcement.watchdog();
    if (watchdog.state() == Watchdog::State::armed) {
        status.watchdog_device = watchdog.device();
        status.watchdog_ms = to_ms(watchdog.timeout());
    } else if (watchdog.state() != Watchdog::State::off) {
        status.warn(Cause::watchdog, watchdog.problem());
        for (GroupStatus& group : status.groups)
            if (group.owner == self_ && group.protection == Protection::watchdog) group.protection = Protection::permit;
    }
}

void StatusReport::add_node_warnings(Now now, Status& status) const {
    History const& history = from_.recorder.history();
    if (EventRecord const* const stray = history.newest_error(EventKind::stray, now.wall_ms - to_ms(std::chrono::hours(1)))) {
        // A fault that lasts is recorded again. Otherwise the warning only has to reach the alerts.
        bool const is_new = now.wall_ms - stray->time_ms < to_ms(background_pause(std::chrono::minutes(2)));
        status.warn(is_new ? Cause::stray_found : Cause::resource_message, "On " + stray->node + ": " + stray->message,
                    "This message disappears one hour after the event.", stray->group);
    }
    from_.versions.add_warnings(status);
    warn_of_each(status, Cause::fence_device, from_.fences.problems());
    add_enforcement(status);
    for (auto const& [group, message] : from_.addresses.keeper().concerns())
        status.warn(Cause::address_conflict, message, {}, group);
    if (std::string const error = from_.store.last_error(); !error.empty())
        status.warn(Cause::state_unwritable,
                    "the state directory can't be written: " + error +
                        ". Until the directory is writable, this node cannot commit a cluster state update or take over a group");
    if (std::string const error = history.last_error(); !error.empty())
        status.warn(Cause::history_unwritable,
                    "events and failovers cannot be saved, so a restart of clusterd will lose this history: " + error);
    warn_unless_empty(status, Cause::metrics_port, from_.metrics.problem());
    warn_of_each(status, Cause::alerts_failing, from_.recorder.alerts().warnings());
    from_.hooks.add_warnings(status);
    for (Reason const& warning : start_warnings_) status.warn(Cause::start_warning, text_of(warning));
    if (status.facts.has_state) from_.config_file.warn(from_.node.config()->hash, status);
    from_.config_changes.add_warnings(status);
    if (from_.enforcement.gate().state() == Gate::State::active &&
        !gate::pace_for(from_.node.timing().permit, gate::kernel_tick()).stays_open)
        status.warn(Cause::start_warning,
                    "The permit is too short for this kernel, whose timer ticks every " +
                        std::to_string(to_ms(gate::kernel_tick())) +
                        " ms. The address firewall may close between two renewals, and clients then lose requests.",
                    "Raise the attribute 'permit' of <timing>, or use a kernel with a higher CONFIG_HZ.");
    warn_unless_empty(status, Cause::clock_rate, from_.heartbeats.clock_rate_warning());
    warn_unless_empty(status, Cause::key_change, from_.key_change.warning(from_.heartbeats.links().other_key_heard()));
}

std::vector<Finding> StatusReport::takeover_problems() const {
    std::vector<Finding> lacks;
    auto const add_unless_empty = [&lacks](std::string const& problem) {
        if (!problem.empty()) lacks.push_back({.message = problem});
    };
    Status const status = from_.node.status(from_.loop.now());
    std::string const vote = disk_or_witness(status.quorum.disk);
    QuorumHealth const health = from_.quorum.disk() != nullptr ? from_.quorum.disk()->health() : QuorumHealth{};
    bool const request_failed = health.state == QuorumState::failed;  // The core does not see the check's own test write.
    if (auto const trouble = trouble_of_readable_vote(from_.node, status, health))
        lacks.push_back({.message = fmt::format("the {} can't be used: {}", vote, trouble->message),
                         .next = trouble->next,
                         .fault = FaultKind::vote_unusable,
                         .steps = trouble->steps});
    else if (request_failed || status.quorum.state == QuorumState::failed || status.quorum.state == QuorumState::uninitialised)
        lacks.push_back(
            {.message = fmt::format("the {} can't be used: {}", vote, request_failed ? health.message : status.quorum.message),
             .next = fmt::format("restore access to the {}; until then, this node cannot take over if the other node fails", vote),
             .fault = FaultKind::vote_unusable});
    add_unless_empty(from_.enforcement.address_refusal());
    if (from_.enforcement.has_leftovers())
        lacks.push_back(
            {.message = "a resource that was killed is still present, so no resource can start",
             .next = "'clusterctl events' shows what is left of the resource; remove the leftovers manually, or reboot"});
    for (std::string& problem : from_.fences.problems())
        lacks.push_back({.message = std::move(problem),
                         .next = "fix the fence device; until then, this node may be unable to fence the other node"});
    add_unless_empty(from_.heartbeats.clock_rate_warning());
    add_unless_empty(from_.enforcement.watchdog().problem());
    if (std::string const error = from_.store.last_error(); !error.empty())
        lacks.push_back({.message = "the state directory can't be written: " + error, .fault = FaultKind::io_error});
    for (std::string const& network : from_.networks.names_of_down())
        lacks.push_back(
            {.message = "network " + network + " is down", .next = "check the network's cable, switch port and ping target"});
    return lacks;
}

TimingInfo StatusReport::timing() const {
    TimingInfo info;
    info.timing = from_.node.spec().timing;
    QuorumDisk const* const disk = from_.quorum.disk();
    if (auto const cycles = disk != nullptr ? disk->latency() : LatencyStats{}; cycles.count > 0) {
        info.cycle_p99 = cycles.p99;
        info.cycle_max = cycles.max;
    }
    if (auto const syncs = from_.store.sync_latency(); syncs.count > 0) {
        info.fsync_p99 = syncs.p99;
        info.fsync_max = syncs.max;
    }
    Status const status = from_.node.status(from_.loop.now());
    info.worst_margin_ms = status.worst_margin_ms;
    for (NodeStatus const& node : status.nodes) info.nodes.push_back({node.name, node.scheduling_delay, node.disk_latency});
    return info;
}

metrics::Snapshot StatusReport::metrics_snapshot() const {
    metrics::Snapshot snapshot{.version = CLUSTERD_VERSION,
                               .status = status(),
                               .permit = from_.node.spec().timing.permit,
                               .counts = from_.counts,
                               .lacks = {},
                               .hosts = {}};
    Readinesses const ready = from_.duties.with_findings(from_.standby.both());
    std::size_t const peer = at(other(self_));
    if (ready.own) snapshot.lacks[at(self_)] = ready.own->lacks.size();
    if (ready.peer && is_member(snapshot.status.nodes[peer])) snapshot.lacks[peer] = ready.peer->lacks.size();
    for (auto const& host : from_.hosts.states()) snapshot.hosts.push_back({host.name, host.kills, host.ends});
    snapshot.worker_starts = from_.guard_state.worker_starts();
    snapshot.emergency_stops = from_.guard_state.emergency_stops();
    return snapshot;
}

}  // namespace clusterd
