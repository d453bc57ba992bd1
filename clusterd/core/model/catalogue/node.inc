// A node that stops, steps down or changes its configuration. See all.inc for the form of an entry.

// Why a node released its permit. These lines follow a colon in the event that reports the role, or stand in parentheses.
REASON(released_for_unstoppable, "", "it released its permit because a resource cannot be stopped",
       "A resource is still present after it was killed. The node stepped down so that its peer can take over.",
       "'clusterctl events' names the resource. Remove what is left of it manually, or reboot the node.")
REASON(released_for_leftovers, "", "it cannot start resources, because a killed resource is still present",
       "An emergency stop left something behind. The node leaves the quorum disk to its peer, which can use it.",
       "'clusterctl events' shows what is left. Remove it manually, or reboot the node.")
REASON(released_for_state_directory, "", "it released its permit because its state directory can't be written",
       "The node could not store decisions, which kept a group offline. It stepped down so that its peer can take over.",
       "Free some space in the state directory, or repair its filesystem.")
REASON(released_for_sync_channel, "", "it released its permit because the sync channel (TCP) is down",
       "A group had to move, but no decision could reach the peer. The node stepped down so that its peer can take over.",
       "Allow the links' TCP port (7780 by default) between the nodes, and check that full-size packets pass (MTU).")
REASON(released_for_shutdown, "", "clusterd is stopping", "The node has stopped its resources and released its permit.",
       "Start clusterd again when the node is to rejoin.")

// Stepping down.
REASON(resource_unstoppable, "resource group", "{resource} of group {group} can't be stopped here",
       "The resource is still present after it was killed, for example a process that waits for a failed disk.",
       "Remove what is left of it manually, or reboot the node.")
REASON(emergency_stop_leftovers, "", "a killed resource is still present here",
       "An emergency stop could not remove everything. No resource can start on this node until the rest is gone.",
       "'clusterctl events' shows what is left. Remove it manually, or reboot the node.")
REASON(cannot_store_decisions, "", "its state directory can't be written",
       "A node that cannot store decisions keeps both nodes from committing any.",
       "Free some space in the state directory, or repair its filesystem.")
REASON(cannot_send_decisions, "", "the sync channel (TCP) is down, although heartbeats arrive",
       "Without the sync channel, no decision can reach the peer, so no group can move.",
       "Allow the links' TCP port (7780 by default) between the nodes, and check that full-size packets pass (MTU).")
REASON(steps_down_for_unstoppable, "problem node peer",
       "{problem}: {node} releases its permit, so that {peer} can take over. Remove what is left manually, or reboot {node}",
       "A group would stay blocked for as long as this node holds a permit. The node rejoins when nothing is left of the resource.",
       "Remove what is left of the resource manually, or reboot the node.")
REASON(steps_down_for_state_directory, "group node peer",
       "group {group} is offline, and no decision can be stored because the state directory can't be written: {node} releases its "
       "permit, so that {peer} can take over. Free some space in the state directory, or repair its filesystem",
       "The peer makes decisions with the quorum disk instead. This node rejoins when it can write again.",
       "Free some space in the state directory, or repair its filesystem.")
REASON(steps_down_for_sync_channel, "group node peer",
       "group {group} cannot move because the sync channel is down, although heartbeats arrive: {node} releases its permit, so "
       "that {peer} can take over. Allow TCP port 7780 on the links, and check that full-size packets pass (MTU)",
       "The peer makes decisions with the quorum disk instead. This node rejoins when the sync channel works.",
       "Allow the links' TCP port (7780 by default) between the nodes, and check that full-size packets pass (MTU).")
REASON(rejoins_after_resource_stopped, "resource group node", "{resource} of group {group} has stopped: {node} can rejoin the cluster",
       "The node had released its permit because this resource could not be stopped.", "No action is needed.")
REASON(rejoins_after_leftovers, "node", "the killed resources are gone: {node} can rejoin the cluster",
       "The node had released its permit because an emergency stop had left something behind.", "No action is needed.")
REASON(rejoins_with_state_directory, "node", "the state directory can be written again: {node} can rejoin the cluster",
       "The node had released its permit because it could not store decisions.", "No action is needed.")
REASON(rejoins_with_sync_channel, "node", "the sync channel works again: {node} can rejoin the cluster",
       "The node had released its permit because no decision could reach the peer.", "No action is needed.")
REASON(rejoins_without_sync_channel, "node", "the sync channel is still down, but {node} stops waiting and can rejoin the cluster",
       "The node had released its permit so that the peer could take over. The peer has not done so, or did so a minute ago.",
       "Allow the links' TCP port (7780 by default) between the nodes, and check that full-size packets pass (MTU).")

// Emergency stops.
REASON(permit_is_expiring, "", "the permit is expiring", "A node without a permit must not run resources.",
       "Run 'clusterctl status' to see why the node has no quorum.")
REASON(permit_was_released, "", "the permit was released", "The node steps down so that its peer can take over.",
       "Run 'clusterctl status' to see why.")
REASON(quorum_disk_did_not_renew, "", "the quorum disk did not renew it in time",
       "A node without its peer renews its permit by writing to the quorum disk. The disk failed or was too slow.",
       "Check the quorum disk and the kernel's log.")
REASON(stopping_for_permit, "cause", "the permit is expiring ({cause}): stopping all resources on this node",
       "Neither the peer nor the quorum disk renewed the permit. The node kills its resources before the peer may start them.",
       "Run 'clusterctl status' to see why the node has no quorum.")
REASON(stopped_for_permit, "", "stopped because this node lost its permit",
       "The resource did not fail. An emergency stop killed every resource on the node.",
       "Run 'clusterctl status' to see why the node lost its permit.")
REASON(peer_took_over, "peer", "{peer} has taken over", "The peer now owns groups that may still have been running on this node.",
       "Check any data that both nodes could have written.")
REASON(taken_over_during_worker_restart, "peer",
       "{peer} reassigned groups while this node's worker process was down: stopping all resources on this node",
       "The new worker process cannot tell which resources still belong here, so it stops them all.",
       "Check any data that both nodes could have written, and check the journal for a crash of the worker.")
REASON(taken_over_during_pause, "peer group",
       "{peer} took over group {group} while it was still running here: stopping all resources on this node. Was this machine "
       "paused? The permit of a paused virtual machine does not expire, because its clock stops too",
       "The group ran on both nodes for a short time (split brain). This happens if a virtual machine is paused or snapshotted.",
       "Check any data that both nodes could have written. Move a node's groups away before you pause it.")
REASON(emergency_stop_complete, "", "all resources on this node are stopped",
       "The emergency stop has finished, and nothing is left running.", "Run 'clusterctl status' to see where the groups run now.")
REASON(emergency_stop_incomplete, "details", "some resources on this node may still be running after the emergency stop: {details}",
       "Something is still present after it was killed. No resource can start on this node until it is gone.",
       "Remove what is left manually, or reboot the node.")

// The node and its peer. The event for a role carries the code of its cause.
REASON(role_seeking, "node cause", "{node} has no quorum and is trying to reach its peer or the quorum disk: {cause}",
       "The node is in the state 'seeking'. Its resources keep running until its permit expires.",
       "If this lasts, run 'clusterctl status'.")
REASON(role_alone, "node cause", "{node} is running without its peer: {cause}",
       "The node is in the state 'alone'. It has quorum, but no group can fail over.",
       "Run 'clusterctl status' to see why the peer is missing.")
REASON(role_joined, "node cause", "{node} is joined with its peer: {cause}", "This is the normal state of a pair.",
       "No action is needed.")
REASON(node_is_stopping, "node", "{node} is being stopped: its groups move to the peer or go offline",
       "clusterd received SIGTERM, for example from 'systemctl stop' or a shutdown.", "No action is needed.")
REASON(node_is_flapping, "node count",
       "{node} was lost {count} times within an hour: no group fails back to it until the hour is over, or until you run "
       "'clusterctl resume {node}'",
       "Failing back to an unstable node would interrupt the service again and again.",
       "Find out why the node was lost. Then run 'clusterctl resume NODE'.")
REASON(network_is_up, "network details", "network {network} is up again{details}", "The network's check passes again on this node.",
       "No action is needed.")
REASON(network_is_down, "network details", "network {network} is down on this node{details}",
       "The network's check fails on this node. Groups with addresses on it may move to the peer.",
       "Check the interface, its cable and its switch port.")

// What operators did. A comment is the operator's own text in parentheses, or empty.
REASON(operator_gave_command, "user command comment", "{user}: {command}{comment}", "The cluster has accepted this user's command.",
       "No action is needed.")
REASON(operator_moved_group, "user arguments comment", "{user}: move {arguments}{comment}",
       "The cluster has accepted this user's command to move a group.", "No action is needed.")
REASON(operator_began_apply, "user resources comment", "{user}: apply: first stopping {resources}{comment}",
       "The new configuration removes or replaces these resources. It becomes active when they are offline.",
       "No action is needed.")
REASON(operator_applied_config, "user comment", "{user}: apply: a new configuration{comment}",
       "The resources that had to stop are offline, and the new configuration is committed.", "No action is needed.")
REASON(operator_forced_quorum, "user node", "{user} forced quorum on {node}",
       "The node may run groups without its peer and without the quorum disk.",
       "Restore the quorum disk. Check the links before you power the peer on.")
REASON(operator_confirmed_fencing, "user peer", "{user} confirmed that {peer} is off",
       "Groups that were waiting for the peer to be fenced can start here.", "Check the links before you power the peer on.")
REASON(replica_marked_outdated, "mirror node comment",
       "the replica of {mirror} on {node} is now outdated: DRBD continues without it{comment}",
       "That replica misses writes, so its group cannot start on that node.",
       "Restore DRBD's connection. The mark is cleared when the replica has caught up.")
REASON(replica_mark_cleared, "mirror user comment", "no replica of {mirror} is marked as outdated any more ({user}){comment}",
       "The mirror's group can run on either node again.", "No action is needed.")

// Commands that do not reach a leader.
REASON(command_without_quorum, "cause",
       "this node has no quorum at the moment ({cause}), so it cannot accept commands. Run 'clusterctl status' for details",
       "A command becomes a decision, and a decision needs two of the three votes.",
       "Run 'clusterctl status' to see which votes are missing, or run the command on the peer.")
REASON(leader_unreachable, "leader",
       "the leader, {leader}, can't be reached at the moment. Try again, or run the command on {leader}",
       "Commands travel to the leader over the sync channel (TCP), which is down.", "Try again, or run the command on the leader.")
REASON(leader_changed, "", "the leader changed before the command was accepted. Try again",
       "The nodes joined or parted while the command was waiting. Nothing was changed.", "Run the command again.")
REASON(command_outcome_unknown, "",
       "the leader changed before the command was committed, so it may or may not take effect. Check 'clusterctl status'",
       "The next leader may still find the decision and commit it.",
       "Check 'clusterctl status', and run the command again if it had no effect.")

// Changing the configuration.
REASON(config_is_active, "term index", "the configuration of decision {term}/{index} is now active",
       "This node has switched to a new configuration.", "No action is needed.")
REASON(config_not_confirmed, "revision",
       "configuration revision {revision} was not confirmed in time: rolling back to the previous configuration",
       "The configuration was applied with --confirm, and nobody ran 'clusterctl confirm' before the deadline.",
       "If you want the change, apply it again and confirm it.")
REASON(config_change_cancelled, "obstacle", "the configuration change is cancelled: {obstacle}",
       "A resource that the change removes or replaces cannot be stopped. Resources already stopped for it start again.",
       "Remove the obstacle that the message names, and apply the configuration again.")
REASON(apply_cancelled, "obstacle", "cancelled, and nothing was changed: {obstacle}. Then apply the configuration again",
       "A resource that the change removes or replaces cannot be stopped. Resources already stopped for it start again.",
       "Remove the obstacle that the message names, and apply the configuration again.")
REASON(apply_lost_its_leader, "", "the leader changed before the configuration was committed, and nothing was changed. Try again",
       "Only the leader knew the new configuration. Resources already stopped for it start again.", "Apply the configuration again.")
REASON(apply_interrupted_by_membership, "",
       "the peer joined or was lost before the configuration was committed, and nothing was changed. Try again",
       "The decision that began the change was lost when the nodes joined or parted.", "Apply the configuration again.")
REASON(apply_already_active, "", "this configuration is already active", "The file is identical to the active configuration.",
       "No action is needed.")
REASON(apply_unreadable_on_leader, "leader",
       "the leader, {leader}, can't read this configuration. Check that both nodes run the same version of clusterd",
       "The configuration probably uses a feature that the leader's version does not have.",
       "Upgrade both nodes, and apply the configuration again.")
REASON(apply_in_progress, "", "another configuration change is in progress. Try again when it has finished",
       "Only one change runs at a time.", "Wait for the other change, and apply the configuration again.")
REASON(apply_in_progress_by_user, "user", "another configuration change, by {user}, is in progress. Try again when it has finished",
       "Only one change runs at a time.", "Wait for the other change, and apply the configuration again.")
REASON(apply_base_changed, "", "the configuration was changed by someone else in the meantime. Review the differences again",
       "The differences that you confirmed no longer describe what this file would change.", "Run 'clusterctl apply' again.")
REASON(rollback_overtaken_by_confirm, "", "the rollback is cancelled because the configuration was confirmed",
       "A confirmation arrived before the rollback was committed.", "No action is needed.")
REASON(apply_changes_fixed_settings, "settings", "these settings can't be changed while the cluster runs: {settings}",
       "Some settings define the cluster itself, and 'clusterctl apply' does not change them.",
       "Undo those differences in the file, and apply it again.")
REASON(apply_too_large_for_confirm, "limit",
       "the active configuration is too large to be kept for a rollback (more than {limit} bytes). Apply without --confirm",
       "--confirm stores the previous configuration in the decision, which must fit on the quorum disk.",
       "Apply the configuration without --confirm.")
REASON(quorum_change_needs_peer, "peer", "changing the quorum disk needs both nodes, and {peer} is not joined",
       "Both nodes must see the new disk before it gets a vote.", "Start clusterd on the peer, and try again when it has joined.")
REASON(quorum_change_cannot_roll_back, "",
       "a change of the quorum disk can't be rolled back, because the previous disk loses its vote. Apply it without --confirm",
       "A rollback would return to a disk that can no longer give quorum.", "Apply the configuration without --confirm.")
REASON(quorum_change_not_separate, "resources",
       "change the quorum disk in a separate step: this configuration also takes {resources} offline",
       "A change of the quorum disk cannot be combined with removing or replacing resources.",
       "Apply the two changes one after the other.")
REASON(apply_needs_maintenance_off, "resource group",
       "the change must stop {resource}, but group {group} is in maintenance. Run 'clusterctl maintenance off {group}' first",
       "The cluster does not stop the resources of a group that is in maintenance.",
       "End the maintenance, and apply the configuration again.")
REASON(apply_needs_fencing, "resource peer",
       "the change must stop {resource}, which may still be running on the lost node {peer}. Wait until {peer} is fenced. If you "
       "are certain that it is off, run 'clusterctl fence confirm {peer}'",
       "The resource's group needs fencing, so the expiry of the peer's permit does not prove that it has stopped.",
       "Fence the peer, and apply the configuration again.")
REASON(apply_cannot_stop_resource, "resource node error",
       "the change must stop {resource}, which can't be stopped on {node} ({error}). Remove what is left of it manually, or reboot "
       "{node}",
       "The resource is still present after it was killed.", "Remove what is left of it, and apply the configuration again.")
