#include "clusterd/wire/causes.hpp"

#include <algorithm>
#include <array>

namespace clusterd {
namespace {

constexpr auto cause_table = std::to_array<CauseInfo>({
    {Cause::starting, "starting", Severity::warning, "clusterd is starting",
     "Wait a few seconds, then run 'clusterctl status' again."},
    {Cause::node_stopping, "node-stopping", Severity::warning, "a node is being stopped", "Wait until its groups have moved."},
    {Cause::state_unwritable, "state-unwritable", Severity::error, "the state directory can't be written",
     "Free some space in the state directory, or repair its filesystem."},
    {Cause::leftover_process, "leftover", Severity::error, "something that was killed is still present", ""},
    {Cause::other_cluster, "other-cluster", Severity::error, "the nodes belong to different clusters", ""},
    {Cause::peer_rejected, "peer-rejected", Severity::error, "the peer's heartbeats are rejected", ""},
    {Cause::one_way_links, "one-way-links", Severity::error, "the links work in one direction only", ""},
    {Cause::mtu_mismatch, "mtu-mismatch", Severity::error, "a link drops full-size packets: check the MTU", ""},
    {Cause::sync_blocked, "sync-blocked", Severity::error, "heartbeats pass, but TCP between the nodes does not", ""},
    {Cause::permit_released, "permit-released", Severity::error, "this node is giving up its permit", ""},
    {Cause::split, "split", Severity::error, "all links are down", ""},
    {Cause::state_lost, "state-lost", Severity::error, "the quorum disk is from an earlier cluster", ""},
    {Cause::vote_returned, "vote-returned", Severity::error, "the peer has the only vote",
     "Start the peer, and check the links to it."},
    {Cause::no_vote, "no-vote", Severity::error, "this node has no vote until it has joined its peer", ""},
    {Cause::no_quorum, "no-quorum", Severity::error, "neither the peer nor the quorum disk is available", ""},
    {Cause::fencing, "fencing", Severity::error, "the lost node is not fenced yet", ""},
    {Cause::peer_stopped, "peer-stopped", Severity::warning, "the peer was stopped", ""},
    {Cause::peer_down, "peer-down", Severity::error, "the peer is down", ""},
    {Cause::quorum_new, "quorum-new", Severity::error, "the quorum disk is not initialised", ""},
    {Cause::quorum_blank, "quorum-blank", Severity::error, "the quorum disk is empty", ""},
    {Cause::quorum_unreachable, "quorum-unreachable", Severity::error, "the quorum disk is unreachable", ""},
    {Cause::quorum_unusable, "quorum-unusable", Severity::error, "the quorum disk can't be used", ""},
    {Cause::arbitrating, "arbitrating", Severity::warning, "this node is claiming the quorum disk",
     "Wait a few seconds. If this lasts, see 'clusterctl events'."},
    {Cause::joining, "joining", Severity::warning, "the nodes have not joined yet", ""},
    {Cause::peer_released_permit, "peer-released-permit", Severity::error, "the peer gave up its permit", ""},
    {Cause::peer_seeking, "peer-seeking", Severity::warning, "the peer has no permit yet", ""},
    {Cause::decision_blocked, "decision-blocked", Severity::error, "no decision can be made",
     "Check the quorum disk. The decision is retried automatically."},
    {Cause::peer_not_storing, "peer-not-storing", Severity::error, "the peer does not store decisions", ""},
    {Cause::outdated_replica, "outdated-replica", Severity::warning, "a DRBD replica is outdated", ""},
    {Cause::network_down, "network-down", Severity::warning, "a network is down on this node",
     "Check the cable, the switch port, and the address that <network> pings."},
    {Cause::resource_waiting, "resource-waiting", Severity::error, "a resource is waiting",
     "Fix that cause. The resource then continues automatically; waiting uses no restart and no failover."},
    {Cause::resource_failed, "resource-failed", Severity::error, "a resource failed", ""},
    {Cause::group_offline, "group-offline", Severity::error, "a group is not online", ""},
    {Cause::resource_unknown, "resource-unknown", Severity::warning, "the state of a resource is unknown",
     "It is probed again automatically. If this lasts, see 'clusterctl events' on its node."},
    {Cause::resource_unhealthy, "resource-unhealthy", Severity::warning, "a resource is not healthy",
     "See the service's own log. 'clusterctl agent try' runs a health check manually."},
    {Cause::address_conflict, "address-conflict", Severity::warning, "another host uses one of the cluster's addresses",
     "Find that host by its MAC address, and remove the IP address from it."},
    {Cause::quorum_forced, "quorum-forced", Severity::warning, "quorum was forced", ""},
    {Cause::node_paused, "node-paused", Severity::warning, "a node is paused", ""},
    {Cause::maintenance, "maintenance", Severity::warning, "a group is in maintenance", ""},
    {Cause::config_unconfirmed, "config-unconfirmed", Severity::warning, "the configuration waits to be confirmed",
     "To keep it: clusterctl confirm"},
    {Cause::link_down, "link-down", Severity::warning, "a link is down", ""},
    {Cause::only_vote, "only-vote", Severity::warning, "this node has the only vote", ""},
    {Cause::group_held, "group-held", Severity::warning, "a group stays where it is for now",
     "This ends automatically when its cause is gone."},
    {Cause::failover_limit, "failover-limit", Severity::warning, "a group has reached its failover limit", ""},
    {Cause::node_flapping, "node-flapping", Severity::warning, "a node was lost repeatedly", ""},
    {Cause::fence_device, "fence-device", Severity::warning, "a fence device does not respond",
     "Check its address, user and password. 'clusterctl check-standby' tries it again."},
    {Cause::watchdog, "watchdog", Severity::warning, "the watchdog is not armed",
     "Check that the device in <watchdog> exists and that no other program has it open."},
    {Cause::address_gate, "address-gate", Severity::warning, "the address gate is not installed",
     "Check that nftables is installed, and that no other program flushes its rules."},
    {Cause::standby_not_ready, "standby-not-ready", Severity::warning, "a takeover could fail",
     "After fixing it, check again: clusterctl check-standby"},
    {Cause::quorum_slow, "quorum-slow", Severity::warning, "storage is slow for these timings",
     "See 'clusterctl show timing'. Use a faster disk or a longer permit."},
    {Cause::quorum_setup, "quorum-setup", Severity::warning, "the quorum disk is not set up as recommended",
     "A shared block device is safest. 'clusterctl quorum replace PATH' switches to one while the services run."},
    {Cause::cpu_starved, "cpu-starved", Severity::warning, "clusterd had to wait for the processor",
     "Find the process that uses the processor on that node, or use a longer permit."},
    {Cause::clock_rate, "clock-rate", Severity::warning, "the nodes' clocks run at different speeds",
     "Check the time service on both nodes: chronyc tracking"},
    {Cause::packets_dropped, "packets-dropped", Severity::warning, "packets on a link were rejected",
     "Check the sender. This warning ends one minute after the last such packet."},
    {Cause::resource_restarted, "resource-restarted", Severity::warning, "a resource was restarted recently", ""},
    {Cause::resource_stale, "resource-stale", Severity::warning, "the state of a resource is out of date",
     "Run 'clusterctl status' on its node."},
    {Cause::key_change, "key-change", Severity::warning, "the cluster's key is being changed",
     "Keep both nodes running until the change is complete."},
    {Cause::config_file_invalid, "config-file-invalid", Severity::warning, "the configuration file is not usable", ""},
    {Cause::config_file_edited, "config-file-edited", Severity::warning, "the configuration file has changes that are not applied",
     ""},
    {Cause::config_advice, "config-advice", Severity::warning, "the configuration has warnings",
     "Correct the file, then apply it with 'clusterctl apply'."},
    {Cause::history_unwritable, "history-unwritable", Severity::warning, "events can't be saved",
     "Free some space in the state directory, or repair its filesystem."},
    {Cause::stray_found, "stray-found", Severity::warning, "a resource was used outside the cluster", ""},
    {Cause::restart_needed, "restart-needed", Severity::warning, "clusterd needs a restart to finish its upgrade", ""},
    {Cause::metrics_port, "metrics-port", Severity::warning, "metrics are not served",
     "Free the port, or change <metrics>. The port is tried again every minute."},
    {Cause::alerts_failing, "alerts-failing", Severity::warning, "alerts are not delivered",
     "Try the command or the webhook of that <alert> manually on this node."},
    {Cause::start_warning, "start-warning", Severity::warning, "there was a warning at the start",
     "After fixing the cause, 'systemctl reload clusterd' clears this warning without stopping any service."},
    {Cause::other, "other", Severity::warning, "there is a warning", "See 'clusterctl events' for details."},
    {Cause::config_file_outdated, "config-file-outdated", Severity::info, "the configuration file is outdated", ""},
    {Cause::recent_failovers, "recent-failovers", Severity::info, "a group failed over recently", ""},
    {Cause::resource_message, "resource-message", Severity::info, "a resource has a message", ""},
});

constexpr bool causes_are_in_order() {
    for (std::size_t i = 0; i < cause_table.size(); ++i) {
        if (static_cast<std::size_t>(cause_table[i].cause) != i) return false;
    }
    return cause_table.back().cause == Cause::resource_message;
}
static_assert(causes_are_in_order(), "The table needs one row for each cause, in the order of core/model/cause.hpp.");

}  // namespace

std::span<CauseInfo const> all_causes() {
    return cause_table;
}

CauseInfo const& cause_info(Cause cause) {
    return cause_table.at(static_cast<std::size_t>(cause));
}

Cause cause_of_code(std::string_view code) {
    auto const* const found = std::ranges::find(cause_table, code, &CauseInfo::code);
    return found == cause_table.end() ? Cause::other : found->cause;
}

}  // namespace clusterd
