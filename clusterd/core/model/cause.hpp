// The causes that status can name. The order is the order of a diagnosis: a cause comes before everything that it can lead to.
// diagnosis/causes.cpp gives each one its code in the JSON. Only those codes are an interface; the numbers are not.
#pragma once

#include <cstdint>

namespace clusterd {

enum class Cause : std::uint8_t {
    // This node.
    starting,
    node_stopping,
    state_unwritable,
    leftover_process,
    // The two nodes cannot work together.
    other_cluster,
    peer_rejected,
    one_way_links,
    mtu_mismatch,
    sync_blocked,
    permit_released,
    split,
    state_lost,
    vote_returned,
    no_vote,
    no_quorum,
    fencing,
    peer_stopped,
    peer_down,
    // The third vote.
    quorum_new,
    quorum_blank,
    quorum_unreachable,
    quorum_unusable,
    // Progress is possible, or is held up by one of the causes above.
    arbitrating,
    joining,
    peer_released_permit,
    peer_seeking,
    decision_blocked,
    peer_not_storing,
    // Groups and resources.
    mirror_not_started,
    outdated_replica,
    foreign_server,
    copy_unknown,
    no_current_copy,
    commits_blocked,
    network_down,
    resource_waiting,
    resource_failed,
    group_offline,
    resource_unknown,
    resource_unhealthy,
    group_check_failing,
    address_conflict,
    // An operator ordered it.
    quorum_forced,
    node_paused,
    maintenance,
    config_unconfirmed,
    // The service runs, but it is at risk.
    replica_not_current,
    copy_kept,
    copy_unverified,
    server_warning,
    link_down,
    only_vote,
    group_held,
    failover_limit,
    node_flapping,
    fence_device,
    watchdog,
    address_gate,
    standby_not_ready,
    standby_check_failing,
    machines_differ,
    gateway_unsteady,
    quorum_slow,
    quorum_setup,
    cpu_starved,
    clock_rate,
    packets_dropped,
    resource_restarted,
    resource_stale,
    key_change,
    config_file_invalid,
    config_file_edited,
    config_advice,
    history_unwritable,
    stray_found,
    restart_needed,
    metrics_port,
    alerts_failing,
    hook_failing,
    start_warning,
    other,
    // Information only.
    config_file_outdated,
    recent_failovers,
    resource_message,
};

}  // namespace clusterd
