// What the worker adds to the core's status: links, fences, the watchdog, the quorum disk, and everything a room has to warn of. Called by the API.
#include "clusterd/programs/worker/worker.hpp"

#include "clusterd/core/model/cause.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <optional>
#include <utility>

namespace clusterd {

namespace {

bool has_warning(Status const& s, Cause cause) {
    return std::any_of(s.typed_warnings.begin(), s.typed_warnings.end(), [cause](Warning const& w) { return w.cause == cause; });
}

// For a warning of the core that the worker can explain better.
void withdraw_warning(Status& s, Cause cause) {
    for (auto const& w : s.typed_warnings)
        if (w.cause == cause) std::erase(s.warnings, w.line());
    std::erase_if(s.typed_warnings, [cause](Warning const& w) { return w.cause == cause; });
}

void warn_of_mtu(Status& s, LinkInfo const& link, int mtu) {
    int const headers = link.peer_address.find(':') == std::string::npos ? 28 : 48;  // IP and ICMP
    s.warn(Cause::mtu_mismatch,
           fmt::format("The link to {} passes heartbeats, but the sync channel stalls whenever it sends more data. Full-size packets "
                       "are probably dropped because of an MTU mismatch{}.",
                       link.peer_address, mtu > 0 ? fmt::format(" (this node uses MTU {})", mtu) : ""),
           fmt::format("Set the same MTU on both nodes and on every switch or tunnel between them. To test it: ping -M do -s {} {}",
                       (mtu > 0 ? mtu : 1500) - headers, link.peer_address));
}

}  // namespace

// A node reports how many restarts count; its events, which both nodes have, say since when.
void Worker::say_until_when_restarts_count(Now now, Status& s) const {
    std::array<std::optional<std::map<std::string, std::vector<std::int64_t>, std::less<>>>, 2> restarted;  // by node; looked up where it is needed
    for (std::size_t g = 0; g < s.groups.size(); ++g)
        for (std::size_t r = 0; r < s.groups[g].resources.size() && s.groups[g].owner; ++r) {
            ResourceStatus& resource = s.groups[g].resources[r];
            std::size_t const owner = at(*s.groups[g].owner), count = static_cast<std::size_t>(resource.report.restarts_in_window);
            if (count == 0) continue;
            if (!restarted[owner]) restarted[owner] = history_->times_of(EventKind::restarted, s.nodes[owner].name);
            std::int64_t const period = to_ms(node_->spec().groups[g].resources[r].restart.period);
            for (std::int64_t const t : (*restarted[owner])[resource.name])
                if (t + period > now.wall_ms) resource.restarts_until.push_back(t + period);
            if (resource.restarts_until.size() > count) resource.restarts_until.erase(resource.restarts_until.begin(), resource.restarts_until.end() - static_cast<std::ptrdiff_t>(count));
        }
}

void Worker::add_link_status(Now now, Status& s) const {
    Timing const& timing = node_->spec().timing;
    NodeStatus const& peer = s.nodes[at(other(self_))];
    auto const links = links_->info();
    bool rejected = false;
    for (std::size_t i = 0; i < links.size(); ++i) {
        LinkInfo const& l = links[i];
        std::int64_t const heard = l.last_heard == long_ago ? -1 : to_ms(now.mono - l.last_heard);
        for (auto n : {NodeIndex::a, NodeIndex::b}) {
            if (i >= s.nodes[at(n)].links.size()) continue;
            LinkStatus& link = s.nodes[at(n)].links[i];
            // A node's own end counts as up while it is bound; whether anything comes through is seen at the peer's.
            link.up = l.up;
            link.last_heard_ms = heard;
        }
        rejected = rejected || (!l.up && l.last_packet != long_ago && now.mono - l.last_packet < timing.suspect);
    }
    for (auto& w : links_->warnings()) s.warn(Cause::packets_dropped, std::move(w));
    bool const peer_heard = peer.state != NodeState::down && peer.state != NodeState::unknown;
    s.facts.peer_rejected = rejected && !peer_heard;
    if (!peer_heard && !observations_.peer_ran_unheard()) s.facts.peer_stopped_wall_ms = history_->stopped_at(peer.name);

    // The core accepts a peer only after that peer has acknowledged one of this node's heartbeats.
    if (!peer_heard && observations_.heartbeats_for(now.mono, timing) > 3 * timing.suspect)
        s.warn(Cause::one_way_links, peer.name + " is heard, but hears nothing of this node: every link works in one direction only.",
               fmt::format("Check the cables and firewalls on the way to {} (UDP port {}).", peer.name, s.facts.port));
    // TCP needs both directions, so its failure is no wonder then.
    if (!peer_heard || has_warning(s, Cause::one_way_links)) return;
    SyncInfo const sync = replica_->info();
    bool const blocked = observations_.sync_down_for(now.mono, timing) > std::max<Duration>(std::chrono::seconds(3), 3 * timing.suspect);
    if (!sync.stall && !blocked) return;
    withdraw_warning(s, Cause::sync_blocked);
    withdraw_warning(s, Cause::peer_not_storing);
    if (sync.stall) return warn_of_mtu(s, links.at(static_cast<std::size_t>(sync.stall->link)), sync.stall->mtu);
    s.warn(Cause::sync_blocked,
           fmt::format("The sync channel (TCP) is down, and only heartbeats (UDP) come from {}, so no group can move{}.", peer.name,
                       sync.problem.empty() ? "" : " (" + sync.problem + ")"),
           fmt::format("Allow TCP port {} between the nodes. {} connects to {}.", s.facts.port, s.nodes[1].name, s.nodes[0].name));
}

void Worker::add_quorum_status(Now now, Status& s) const {
    if (!quorum_) return;
    QuorumHealth const health = quorum_->health();
    s.facts.disk_checked = health.state != QuorumState::none;
    if (health.state == QuorumState::uninitialised || (health.state == QuorumState::failed && !health.message.empty())) {
        s.quorum.state = health.state;
        s.quorum.message = health.message;
        s.facts.disk_fault = health.fault;
    } else if (health.state == QuorumState::slow && s.quorum.state == QuorumState::ok) {
        s.quorum.state = QuorumState::slow;
        s.quorum.message = health.message;
    }
    if (s.facts.disk_fault != DiskFault::no_vote) s.facts.disk_fault = health.fault;
    observations_.complete(now, node_->spec().timing, s);
    if (!health.warning.empty()) s.warn(Cause::quorum_setup, "quorum disk: " + health.warning);
    auto const cycles = quorum_->latency();
    auto const reads = quorum_->read_latency();
    if (cycles.count > 0) s.quorum.latency_ms = to_ms(cycles.p50);
    else if (reads.count > 0) s.quorum.latency_ms = to_ms(reads.p50);
}

void Worker::add_node_warnings(Status& s) const {
    if (EventRecord const* const stray = history_->newest_error(EventKind::stray, loop_.now().wall_ms - to_ms(std::chrono::hours(1))))
        s.warn(Cause::stray_found, "On " + stray->node + ": " + stray->message, "This warning ends an hour after the event.");
    for (std::size_t n = 0; n < old_hosts_.size(); ++n)
        if (old_hosts_[n])
            s.warn(Cause::restart_needed, s.nodes[n].name + " was upgraded in place, and still uses the resource drivers of the previous version.",
                   "Run 'systemctl restart clusterd' on " + s.nodes[n].name + " before its next reboot. Its groups move to the other node.");
    for (auto& w : fences_->problems()) s.warn(Cause::fence_device, std::move(w));
    if (!watchdog_problem_.empty()) {
        s.warn(Cause::watchdog, watchdog_problem_);
        for (auto& g : s.groups)
            if (g.owner == self_ && g.protection == Protection::watchdog) g.protection = Protection::permit;
    }
    if (!addresses_.empty() && gate_->state() == Gate::State::unavailable)
        s.warn(Cause::address_gate, gate_->reason() + ". Should every process of clusterd freeze, an address is taken off by its lifetime (valid_lft) alone");
    else if (!addresses_.empty() && gate_->state() != Gate::State::active)
        s.warn(Cause::address_gate, "the address gate does not stand: " + gate_->reason());
    for (auto& c : keeper_->concerns()) s.warn(Cause::address_conflict, std::move(c));
    if (std::string const error = store_->last_error(); !error.empty())
        s.warn(Cause::state_unwritable, "the state directory can't be written: " + error + "; until it can, nothing new is decided or taken over here");
    if (std::string const error = history_->last_error(); !error.empty())
        s.warn(Cause::history_unwritable, "events and failovers are not kept over a restart: " + error);
    if (!metrics_problem_.empty()) s.warn(Cause::metrics_port, metrics_problem_);
    for (auto& w : alerts_->warnings()) s.warn(Cause::alerts_failing, std::move(w));
    for (auto const& w : warnings_) s.warn(Cause::start_warning, w);
    if (config_file_ && s.facts.has_state) config_file_->warn(node_->config()->hash, s);
    if (std::string rate = clock_rate_concern(); !rate.empty()) s.warn(Cause::clock_rate, std::move(rate));
    if (std::string w = key_change_->warning(links_->other_key_heard()); !w.empty()) s.warn(Cause::key_change, std::move(w));
    NodeState const peer = s.nodes[at(other(self_))].state;
    for (auto& w : standby_->warnings(peer == NodeState::up || peer == NodeState::paused)) s.warn(Cause::standby_not_ready, std::move(w));
}

Status Worker::status() {
    Now const now = loop_.now();
    Status s = node_->status(now);
    add_link_status(now, s);
    add_quorum_status(now, s);
    s.fences = fences_->status();
    if (watchdog_seconds_ > 0) s.watchdog_device = watchdog_->device, s.watchdog_ms = std::int64_t{watchdog_seconds_} * 1000;
    say_until_when_restarts_count(now, s);
    add_node_warnings(s);
    return s;
}

// Told well before it matters: at a fifth of what is allowed.
std::string Worker::clock_rate_concern() const {
    auto const rate = clock_rate_.permille();
    int const allowed = node_->spec().timing.rho_permille;
    if (!rate || std::abs(*rate) * 5 < allowed) return {};
    return fmt::format("the clock of {} runs {:.1f} % {} than this node's; permits allow for {} %: let nothing set clocks right by slewing them faster than 0.1 % (chrony: maxslewrate 1000)",
                       node_->spec().nodes[at(other(self_))].name, std::abs(*rate) / 10, *rate > 0 ? "faster" : "slower", allowed / 10.0);
}

}  // namespace clusterd
