// A node that stops, steps down or changes its configuration. See all.inc for the form of an entry.

// Why a node released its permit. These lines follow a colon in the event that reports the role, or stand in parentheses.
REASON(released_for_unstoppable, "",
       "this node released its permit to run resources because a resource cannot be stopped",
       "clusterd killed a resource, but the resource is still present. This node released its permit to run resources so that "
       "the other node can take over the groups.",
       "'clusterctl events' names the resource. Stop that resource manually, or reboot the node.")
REASON(released_for_leftovers, "",
       "this node cannot start resources, because a killed resource is still present",
       "An emergency stop could not remove a resource, so this node cannot start any resource. The node releases the vote of the "
       "quorum disk, so that the other node can win that vote.",
       "'clusterctl events' shows which resource is still present. Stop that resource manually, or reboot the node.")
REASON(released_for_state_directory, "",
       "this node released its permit to run resources because its state directory can't be written",
       "A group stayed offline because this node could not store the cluster state. This node released its permit to run "
       "resources so that the other node can take over.",
       "Free some space in the state directory, or repair the directory's filesystem.")
REASON(released_for_sync_channel, "",
       "this node released its permit to run resources because the TCP connection between the nodes is down",
       "A group had to move, but this node could not send the new cluster state to the other node. This node released its permit "
       "to run resources so that the other node can take over.",
       "In the firewalls, allow the TCP port of the links (7780 by default). Also check that the links carry full-size packets "
       "(MTU).")
REASON(released_for_shutdown, "",
       "clusterd is stopping",
       "clusterd is shutting down on this node. The node has stopped its resources and released its permit to run resources.",
       "Start clusterd again when you want the node to rejoin the cluster.")

// Stepping down.
REASON(resource_unstoppable, "resource group",
       "{resource} of group {group} can't be stopped on this node",
       "clusterd killed the resource, but the resource is still present. For example, a process cannot exit while waiting for a "
       "failed disk.",
       "Stop the resource manually, or reboot the node.")
REASON(emergency_stop_leftovers, "",
       "a resource that clusterd killed has not stopped yet on this node",
       "An emergency stop tried to kill all resources on this node, but at least one resource is still present. No resource can "
       "start on this node until that resource is gone.",
       "'clusterctl events' shows which resource is still present. Stop that resource manually, or reboot the node.")
REASON(cannot_store_decisions, "",
       "this node's state directory can't be written",
       "This node cannot store the cluster state in its state directory. While this node has quorum, no cluster state update can "
       "take effect on either node.",
       "Free some space in the state directory, or repair the directory's filesystem.")
REASON(cannot_send_decisions, "",
       "the TCP connection between the nodes is down, although heartbeats arrive",
       "Without the TCP connection between the nodes, no cluster state update can reach the other node, so no group can move.",
       "In the firewalls, allow the TCP port of the links (7780 by default). Also check that the links carry full-size packets "
       "(MTU).")
REASON(steps_down_for_unstoppable, "problem node peer",
       "{problem}: {node} releases its permit to run resources, so that {peer} can take over. Stop the resource manually, or "
       "reboot {node}",
       "The other node cannot take over the group while this node holds a permit to run resources, because a resource may still "
       "be running on this node. This node rejoins the cluster when that resource is gone.",
       "Stop the resource manually, or reboot the node.")
REASON(steps_down_for_state_directory, "group node peer",
       "group {group} is offline, and the cluster state cannot be stored because the state directory can't be written: {node} "
       "releases its permit to run resources, so that {peer} can take over. Free some space in the state directory, or repair "
       "the directory's filesystem",
       "This node cannot store the cluster state, and therefore releases its permit to run resources. The other node then stores "
       "the cluster state on its own disk and on the quorum disk. This node rejoins the cluster when its state directory is "
       "writable again.",
       "Free some space in the state directory, or repair the directory's filesystem.")
REASON(steps_down_for_sync_channel, "group node peer",
       "group {group} cannot move because the TCP connection between the nodes is down, although heartbeats arrive: {node} "
       "releases its permit to run resources, so that {peer} can take over. Allow TCP port 7780 on the links, and check that "
       "full-size packets pass (MTU)",
       "The nodes cannot exchange the cluster state, so this node releases its permit to run resources. The other node then "
       "stores the cluster state on its own disk and on the quorum disk. This node rejoins the cluster when the TCP connection "
       "between the nodes works again.",
       "In the firewalls, allow the TCP port of the links (7780 by default). Also check that the links carry full-size packets "
       "(MTU).")
REASON(rejoins_after_resource_stopped, "resource group node",
       "{resource} of group {group} has stopped: {node} can rejoin the cluster",
       "The node had released its permit to run resources because this resource could not be stopped. The resource has now "
       "stopped.",
       "No action is needed.")
REASON(rejoins_after_leftovers, "node",
       "the resources that clusterd had to kill have now stopped: {node} can rejoin the cluster",
       "The node had released its permit to run resources because an emergency stop could not remove some resources. Those "
       "resources are now gone.",
       "No action is needed.")
REASON(rejoins_with_state_directory, "node",
       "the state directory can be written again: {node} can rejoin the cluster",
       "The node could not store the cluster state, and had therefore released its permit to run resources. The state directory "
       "is now writable again.",
       "No action is needed.")
REASON(rejoins_with_sync_channel, "node",
       "the TCP connection between the nodes works again: {node} can rejoin the cluster",
       "This node could not send the cluster state to the other node, and had therefore released its permit to run resources. "
       "The TCP connection between the nodes now works again.",
       "No action is needed.")
REASON(rejoins_without_sync_channel, "node",
       "{node} no longer waits for the other node to take over, and can rejoin the cluster. The TCP connection between the nodes "
       "is still down",
       "This node had released its permit to run resources so that the other node could take over. This node stops waiting "
       "because the other node did not take over, or because a minute has passed.",
       "In the firewalls, allow the TCP port of the links (7780 by default). Also check that the links carry full-size packets "
       "(MTU).")

// Emergency stops.
REASON(permit_is_expiring, "",
       "this node's permit to run resources is expiring",
       "The node's permit to run resources (a lease) was not renewed in time. A node without a permit must stop all its "
       "resources.",
       "Run 'clusterctl status' to see why the node has no quorum.")
REASON(permit_was_released, "",
       "this node released its permit to run resources",
       "This node released its permit to run resources so that the other node can take over.",
       "Run 'clusterctl status' to see why the node released its permit to run resources.")
REASON(quorum_disk_did_not_renew, "",
       "this node could not renew its permit on the quorum disk or witness in time",
       "A node that runs alone renews its permit to run resources by writing to the quorum disk or witness. That write failed or "
       "was too slow.",
       "Check the quorum disk or witness, and the kernel's log.")
REASON(stopping_for_permit, "cause",
       "the permit to run resources is expiring ({cause}): stopping all resources on this node",
       "Neither the other node nor the third vote renewed this node's permit to run resources. The node kills its resources "
       "now, because the other node may start the same resources after the permit expires.",
       "Run 'clusterctl status' to see why the node has no quorum.")
REASON(stopped_for_permit, "",
       "stopped because this node lost its permit to run resources",
       "The resource itself did not fail. The node lost its permit to run resources, so an emergency stop killed every resource "
       "on the node.",
       "Run 'clusterctl status' to see why the node lost its permit to run resources.")
REASON(peer_took_over, "peer",
       "{peer} has taken over",
       "The other node now owns groups that may still have been running on this node.",
       "Check any data that both nodes could have written.")
REASON(taken_over_during_worker_restart, "peer",
       "{peer} reassigned groups while this node's clusterd-worker process was down: stopping all resources on this node",
       "The other node reassigned groups while clusterd-worker was restarting on this node. The new clusterd-worker process "
       "cannot determine which resources may still run on this node, and therefore stops all resources.",
       "Check any data that both nodes could have written. Also check the journal for a crash of clusterd-worker.")
REASON(taken_over_during_pause, "peer group",
       "{peer} took over group {group} while the group was still running on this node: stopping all resources on this node. Was "
       "this machine paused? The clock of a paused virtual machine stops, so the machine's permit to run resources does not "
       "expire",
       "The group ran on both nodes for a short time (split brain). Pausing a virtual machine or taking a snapshot can cause "
       "this situation.",
       "Check any data that both nodes could have written. Before you pause a virtual machine, move the machine's groups to the "
       "other node.")
REASON(emergency_stop_complete, "", "all resources on this node are stopped",
       "The emergency stop has finished, and no resource is running on this node.",
       "Run 'clusterctl status' to see where the groups run now.")
REASON(emergency_stop_incomplete, "details", "some resources on this node may still be running after the emergency stop: {details}",
       "An emergency stop tried to kill all resources on this node, but at least one resource is still present. No resource can "
       "start on this node until that resource is gone.",
       "Manually stop the resources that the message names, or reboot the node.")

// The node and its peer. The event for a role carries the code of its cause.
REASON(role_seeking, "node cause",
       "{node} has no quorum and is trying to reach the other node or to get the third vote: {cause}",
       "The node has no quorum (state 'seeking'), so its permit to run resources is not renewed. The node's resources keep "
       "running until the permit expires.",
       "If the node stays in this state, run 'clusterctl status'.")
REASON(role_alone, "node cause",
       "{node} is running without the other node: {cause}",
       "The node has quorum without the other node (state 'alone'). No group can fail over until the other node joins again.",
       "Run 'clusterctl status' to see why the other node is missing.")
REASON(role_joined, "node cause",
       "{node} is joined with the other node: {cause}",
       "The two nodes are in contact and have quorum together (state 'joined'). This is the normal state of the cluster.",
       "No action is needed.")
REASON(node_is_stopping, "node",
       "{node} is being stopped: its groups move to the other node or go offline",
       "clusterd received SIGTERM, for example from 'systemctl stop' or a shutdown.",
       "No action is needed.")
REASON(node_is_flapping, "node count",
       "{node} was lost {count} times within an hour: no group fails back to {node} until the hour is over, or until you run "
       "'clusterctl resume {node}'",
       "The node is unstable. If groups failed back to this node, each new loss of the node would interrupt the groups' services.",
       "Find out why the node was lost. Then run 'clusterctl resume NODE'.")
REASON(network_is_up, "network details", "network {network} is up again{details}",
       "This node monitors the carrier and the ping targets of each <network>. The check of this network had failed, and now "
       "passes again.",
       "No action is needed.")
REASON(network_is_down, "network details",
       "network {network} is down on this node{details}",
       "The network's interface on this node has no carrier, or the ping targets do not respond. Groups with IP addresses on "
       "this network may move to the other node.",
       "Check the interface, its cable and its switch port.")

// What operators did. A comment is the operator's own text in parentheses, or empty.
REASON(operator_gave_command, "user command comment", "{user}: {command}{comment}",
       "The cluster has accepted a command. The message names the user and the command.",
       "No action is needed.")
REASON(operator_moved_group, "user arguments comment", "{user}: move {arguments}{comment}",
       "The user named in the message ran 'clusterctl move', and the cluster has accepted the command.",
       "No action is needed.")
REASON(operator_began_apply, "user resources comment",
       "{user} is applying a new configuration, which first stops {resources}{comment}",
       "The new configuration removes or replaces the resources that the message names. The new configuration becomes active when "
       "these resources are offline.",
       "No action is needed.")
REASON(operator_applied_config, "user comment",
       "{user} applied a new configuration{comment}",
       "A user applied a new configuration. The resources that had to stop for the change are offline, and the cluster has stored "
       "the new configuration.",
       "No action is needed.")
REASON(operator_forced_quorum, "user node",
       "{user} forced quorum on {node}",
       "A user ran 'clusterctl quorum force', so the node may run groups without the other node and without the third vote.",
       "Restore the third vote. Before you power on the other node, check that the heartbeat links work.")
REASON(operator_confirmed_fencing, "user peer",
       "{user} confirmed that {peer} is off",
       "A user ran 'clusterctl fence confirm'. Groups that were waiting for the other node to be fenced can now start on this "
       "node.",
       "Before you power on the other node, check that the heartbeat links work.")
REASON(replica_marked_outdated, "mirror node comment",
       "the replica of {mirror} on {node} is now outdated: the other node continues without this replica{comment}",
       "The replica on the named node no longer receives writes, so its group cannot start on that node.",
       "Restore the connection between the nodes. The mark is removed once the replica has caught up.")
REASON(replica_mark_cleared, "mirror user comment",
       "no replica of {mirror} is marked as outdated any more: {user} cleared the mark{comment}",
       "Neither replica of the mirror or data directory is marked as outdated, so its group can run on either node again.",
       "No action is needed.")

// Commands that do not reach a leader.
REASON(command_without_quorum, "cause",
       "this node has no quorum at the moment ({cause}), and therefore cannot accept commands. Run 'clusterctl status' for "
       "details",
       "A node accepts commands only while the node has quorum. Quorum means two of the three votes. Each node and the quorum "
       "disk have one vote.",
       "Run 'clusterctl status' to see which votes are missing, or run the command on the other node.")
REASON(leader_unreachable, "leader",
       "the leader, {leader}, can't be reached at the moment. Try again, or run the command on {leader}",
       "This node must send commands to the leader, which is the node that decides where the groups run. The TCP connection to "
       "the leader is down.",
       "Try again, or run the command on the leader.")
REASON(leader_changed, "", "the leader changed before the command was accepted. Try again",
       "The nodes joined or lost contact while the command was waiting to be accepted. The command changed nothing.",
       "Run the command again.")
REASON(command_outcome_unknown, "",
       "the leader changed before the command was committed, so the command may or may not take effect. Check 'clusterctl status'",
       "The command was accepted, but the leader node changed before the cluster had stored the command safely. The new leader "
       "may still find and execute the command.",
       "Check 'clusterctl status'. If the command had no effect, run the command again.")

// Changing the configuration.
REASON(config_is_active, "term index",
       "the new configuration is now active (cluster state version {term}/{index})",
       "This node has switched to a new configuration.",
       "No action is needed.")
REASON(config_not_confirmed, "revision",
       "configuration revision {revision} was not confirmed in time: rolling back to the previous configuration",
       "The configuration was applied with --confirm, and nobody ran 'clusterctl confirm' before the deadline.",
       "If you want the change, apply the configuration again, and run 'clusterctl confirm' before the deadline.")
REASON(config_change_cancelled, "obstacle", "the configuration change is cancelled: {obstacle}",
       "The new configuration removes or replaces a resource, but that resource cannot be stopped. Resources that were already "
       "stopped for the change are started again.",
       "Fix the problem that the message names, and apply the configuration again.")
REASON(apply_cancelled, "obstacle", "cancelled, and nothing was changed: {obstacle}. Then apply the configuration again",
       "The new configuration removes or replaces a resource, but that resource cannot be stopped. Resources that were already "
       "stopped for the change are started again.",
       "Fix the problem that the message names, and apply the configuration again.")
REASON(apply_lost_its_leader, "", "the leader changed before the configuration was committed, and nothing was changed. Try again",
       "The leader changed, and only the previous leader had the new configuration. Resources that were already stopped for the "
       "change are started again.",
       "Apply the configuration again.")
REASON(apply_interrupted_by_membership, "",
       "the other node joined or was lost before the configuration was committed, and nothing was changed. Try again",
       "The nodes joined or lost contact while the configuration change was in progress, so the change was discarded.",
       "Apply the configuration again.")
REASON(apply_already_active, "", "this configuration is already active",
       "The file that you applied is identical to the active configuration.",
       "No action is needed.")
REASON(apply_unreadable_on_leader, "leader",
       "the leader, {leader}, can't read this configuration. Check that both nodes run the same version of clusterd",
       "The configuration probably uses a feature that the leader's version does not have.",
       "Upgrade both nodes, and apply the configuration again.")
REASON(apply_in_progress, "",
       "another configuration change is in progress. Try again when that change has finished",
       "The cluster applies only one configuration change at a time.",
       "Wait until the other change has finished, and apply the configuration again.")
REASON(apply_in_progress_by_user, "user",
       "another configuration change, by {user}, is in progress. Try again when that change has finished",
       "The cluster applies only one configuration change at a time.",
       "Wait until the other change has finished, and apply the configuration again.")
REASON(apply_base_changed, "", "the configuration was changed by someone else in the meantime. Review the differences again",
       "The active configuration changed after you reviewed the differences. Applying your file could now make changes that you "
       "have not seen.",
       "Run 'clusterctl apply' again.")
REASON(rollback_overtaken_by_confirm, "", "the rollback is cancelled because the configuration was confirmed",
       "An operator ran 'clusterctl confirm' before the rollback took effect, so the new configuration stays active.",
       "No action is needed.")
REASON(apply_changes_fixed_settings, "settings", "these settings can't be changed while the cluster runs: {settings}",
       "Some settings define the cluster itself. 'clusterctl apply' cannot change these settings.",
       "In the file, restore the previous values of the settings that the message names. Then apply the file again.")
REASON(apply_too_large_for_confirm, "limit",
       "the active configuration is too large to be kept for a rollback (more than {limit} bytes). Apply without --confirm",
       "With --confirm, the cluster keeps a copy of the previous configuration for the rollback. This copy must fit on the quorum "
       "disk.",
       "Apply the configuration without --confirm.")
REASON(quorum_change_needs_peer, "peer",
       "changing the third vote needs both nodes, and {peer} is not joined",
       "A new quorum disk gets its vote only after both nodes have accessed the disk.",
       "Start clusterd on the other node, and try again when that node has joined.")
REASON(quorum_change_not_separate, "resources",
       "this configuration changes the third vote and also takes {resources} offline. Apply the changes to the resources first, "
       "and change the third vote in a separate step",
       "One configuration change cannot both replace the quorum disk and remove or replace resources.",
       "Apply the two changes one after the other.")
REASON(apply_needs_maintenance_off, "resource group",
       "the change must stop {resource}, but group {group} is in maintenance. Run 'clusterctl maintenance off {group}' first",
       "The cluster does not stop the resources of a group that is in maintenance.",
       "End the maintenance, and apply the configuration again.")
REASON(apply_needs_fencing, "resource peer",
       "the change must stop {resource}, which may still be running on the lost node {peer}. Wait until {peer} is fenced. If you "
       "are certain that {peer} is off, run 'clusterctl fence confirm {peer}'",
       "The resource may still be running on the lost node. The resource's group is configured to need fencing, so the cluster "
       "treats the resource as stopped only after the lost node is fenced.",
       "Fence the other node, and apply the configuration again.")
REASON(apply_cannot_stop_resource, "resource node error",
       "the change must stop {resource}, which can't be stopped on {node} ({error}). Stop the resource manually, or reboot {node}",
       "The configuration change must stop a resource. clusterd killed the resource, but the resource is still present.",
       "Stop the resource manually, and apply the configuration again.")
