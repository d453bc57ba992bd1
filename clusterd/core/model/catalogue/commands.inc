// Results and refusals of operators' commands. See all.inc for the form of an entry.

// Refusals. The command has changed nothing.

REASON(no_such_node, "name first second",
       "there is no node '{name}'; the nodes are {first} and {second}",
       "The command names a node that is not in the active configuration.",
       "Use one of the two node names that the message shows.")

REASON(no_such_group_or_resource, "name",
       "there is no group or resource '{name}'; 'clusterctl status' lists the names",
       "The command names a group or resource that is not in the active configuration.",
       "Check the name with `clusterctl status`. If the name is new in your configuration file, run `clusterctl apply` first.")

REASON(no_such_group_or_node, "name",
       "there is no group or node '{name}'; 'clusterctl status' lists the names",
       "The maintenance command accepts the name of a group or a node. The active configuration has no group or node with the "
       "given name.",
       "Check the name with `clusterctl status`.")

REASON(group_not_placed, "group",
       "group {group} has no owner yet. Try again in a moment",
       "The group was just added, and the cluster has not yet assigned the group to a node.",
       "Run the command again.")

REASON(move_needs_group, "resource group",
       "'{resource}' is a resource, and only groups can be moved. To move the resource's group, run 'clusterctl move {group}'",
       "All resources of a group always run on the same node, so a single resource cannot be moved.",
       "Move the resource's group.")

REASON(fail_needs_resource, "group",
       "'{group}' is a group, and only a resource can be made to fail. Name one of the group's resources",
       "`clusterctl fail` simulates the failure of one resource, but the given name is the name of a group.",
       "Run the command with the name of a resource.")

REASON(command_not_for_groups, "",
       "this command does not apply to a group or resource",
       "The command was given the name of a group or resource, but expects another kind of argument.",
       "Run the command with `--help` to see the valid arguments.")

REASON(fail_needs_online_resource, "resource",
       "{resource} is not online, and only an online resource can be made to fail",
       "`clusterctl fail` works only on a resource that is online.",
       "Run `clusterctl online RESOURCE` first.")

REASON(group_in_maintenance, "group",
       "group {group} is in maintenance. Run 'clusterctl maintenance off {group}' first",
       "The cluster does not start, stop or move a group that is in maintenance.",
       "End the maintenance, then run the command again.")

REASON(maintenance_during_move, "group node",
       "group {group} is moving to {node}. Wait until the move has finished",
       "Maintenance of a group cannot begin while the group is moving to another node.",
       "Run the command again after the move.")

REASON(move_back_during_move, "group node",
       "group {group} is moving to {node}. Wait until the move has finished, then move the group back",
       "A move that is in progress cannot be reversed.",
       "Run the command again after the move.")

REASON(move_not_possible, "group node",
       "group {group} is not allowed on {node} (see the attribute 'possible' in the configuration)",
       "The attribute `possible` lists the nodes on which a resource may run. The group needs a resource that may not run on the "
       "target node.",
       "If the group should run on the target node, change the attribute `possible` and run `clusterctl apply`.")

REASON(move_to_outdated_replica, "group node mirror",
       "group {group} cannot move to {node}, because the replica of {mirror} on {node} is outdated. Wait until the replica is "
       "resynchronised; see 'clusterctl status'",
       "The target node does not have the newest data.",
       "Wait until `clusterctl status` shows that the replica is current, and run the command again.")

REASON(move_target_down, "node",
       "{node} is down. Start clusterd on {node} first",
       "A group can move only to a node that has joined the cluster. The target node has not joined.",
       "Start clusterd on the target node. Then check with `clusterctl status` that the node has joined.")

REASON(move_target_paused, "node",
       "{node} is paused. Run 'clusterctl resume {node}' first",
       "The target node is paused, and the cluster moves no group to a paused node.",
       "Resume the node, then run the command again.")

REASON(move_target_blocked, "group node obstacle",
       "group {group} cannot run on {node} now. {obstacle}",
       "A resource of the group has a requirement, such as a network link or a device, that is missing on the target node.",
       "Fix the problem that the message names, then run the command again.")

REASON(move_target_stopping, "node",
       "clusterd on {node} is being stopped. Start clusterd again before you move a group to {node}",
       "clusterd on the target node is shutting down, so the cluster moves no group to that node.",
       "Start clusterd on the target node again, then run the command again.")

REASON(move_target_stepping_down, "node",
       "{node} is stepping down because {node} cannot stop a resource; see 'clusterctl status'",
       "clusterd killed a resource on the target node, but the resource is still present. The cluster therefore moves no group "
       "to the target node.",
       "Stop that resource manually, or reboot the target node.")

REASON(drain_target_down, "node",
       "{node} cannot take the groups: the node is down. Start clusterd on {node} first",
       "`--drain` moves a node's groups to the other node, but the other node has not joined the cluster.",
       "Start clusterd on the other node, or pause without `--drain`.")

REASON(drain_target_paused, "node",
       "{node} cannot take the groups: the node is paused. Run 'clusterctl resume {node}' first",
       "`--drain` moves a node's groups to the other node, but the other node is paused and accepts no groups.",
       "Resume the other node, or pause without `--drain`.")

REASON(drain_target_stopping, "node",
       "{node} cannot take the groups: the node is being stopped. Start clusterd on {node} again first",
       "`--drain` moves a node's groups to the other node, but clusterd on the other node is shutting down.",
       "Start clusterd on the other node again, or pause without `--drain`.")

REASON(failback_target_down, "node",
       "{node} is down, so no group can move back to {node}. Start clusterd on {node} first",
       "`--failback` moves groups back to the node that you resume, but that node has not joined the cluster.",
       "Start clusterd on the node, or resume the node without `--failback`.")

REASON(failback_target_stopping, "node",
       "{node} is being stopped, so no group can move back to {node}. Start clusterd on {node} again first",
       "`--failback` moves groups back to the node that you resume, but clusterd on that node is shutting down.",
       "Start clusterd on the node again, or resume the node without `--failback`.")

REASON(nothing_to_confirm, "",
       "no configuration is waiting for confirmation. Either the configuration is already confirmed, or the deadline passed and "
       "the configuration was rolled back; see 'clusterctl events'",
       "`clusterctl confirm` works only after `clusterctl apply --confirm`, and only until the deadline for the confirmation.",
       "Run `clusterctl show config` to see which configuration is active.")

REASON(no_such_mirror_or_node, "mirror node",
       "no group has a mirror of {mirror}, or there is no node '{node}'",
       "DRBD called its fence-peer handler with the name of a DRBD resource and of a node. One of these names is not in the "
       "cluster's active configuration.",
       "Check that the attribute `drbd` and the node names match DRBD's configuration.")

REASON(mark_needs_working_storage, "",
       "this node's own storage is not known to work, so the other node's copy stays current",
       "A node marks the other node's copy as outdated only after a test of its own storage has succeeded.",
       "Run 'clusterctl status', which names the storage.")
REASON(outdate_needs_ownership, "group node",
       "{node} does not own group {group}, or is handing over the group. {node} therefore may not write to its replica "
       "while the other node is disconnected",
       "Only the node that owns the group may mark the other node's replica as outdated.",
       "Run `clusterctl status` to see which node owns the group. Then reconnect the mirror.")

REASON(outdate_by_outdated_replica, "mirror node",
       "the replica of {mirror} on {node} is itself outdated, so {node} may not write to the replica while the other node is "
       "disconnected",
       "A node whose own replica is outdated may not mark the other node's newer replica as outdated.",
       "Restore the connection between the nodes, and wait until the replica has caught up.")

// The command is accepted, but there is nothing to do.

REASON(already_in_maintenance, "",
       "maintenance is already on",
       "All groups that the command names are already in maintenance.",
       "No action is needed.")

REASON(not_in_maintenance, "",
       "maintenance is already off",
       "None of the groups that the command names is in maintenance.",
       "No action is needed.")

REASON(already_on_node, "group node",
       "group {group} is already on {node}",
       "The target node already owns the group, so no move is needed.",
       "No action is needed.")

REASON(already_paused, "node",
       "{node} is already paused",
       "The node was paused by an earlier command.",
       "If you also want to move the node's groups to the other node, add `--drain`.")

REASON(not_paused, "node",
       "{node} is not paused",
       "The node is not paused, so the command has nothing to change.",
       "No action is needed.")

REASON(outdated_mark_not_current, "mirror",
       "the request to clear the 'outdated' mark of {mirror} was ignored. Either no replica is marked, or the mirror was "
       "disconnected again after the request was made",
       "Each time the mirror is disconnected, the cluster marks one replica as outdated. A request to clear the mark is ignored "
       "if the request refers to an earlier disconnection.",
       "Run `clusterctl status` to see whether a replica is still outdated.")

// Progress and results.

REASON(command_progress, "resource state node",
       "{resource} {state} on {node}",
       "This message reports progress: a resource reached a new state while your command was running.",
       "No action is needed.")

REASON(command_progress_with_message, "resource state node message",
       "{resource} {state} on {node}: {message}",
       "This message reports progress: a resource reached a new state while your command was running. The text after the colon "
       "gives details from the resource.",
       "If the state is `failed`, fix the problem that the message names.")

REASON(command_leader_lost, "",
       "the leader node was lost before a response arrived, so the command may or may not have taken effect. Check 'clusterctl "
       "status', and run the command again if necessary",
       "Every command is sent to the leader, which is the node that decides where the groups run. The connection to the leader "
       "was lost before a response arrived.",
       "Run `clusterctl status`. If the command had no effect, run the command again.")

REASON(command_target_removed, "name",
       "{name} has been removed from the configuration",
       "While your command was running, a new configuration removed the group or resource that the command names.",
       "Run `clusterctl status` to see the current groups and resources.")

REASON(command_interrupted_by_maintenance, "",
       "the group was put into maintenance before the command finished. clusterd leaves the group's resources as they are",
       "The cluster does not start or stop the resources of a group in maintenance.",
       "Run `clusterctl maintenance off GROUP`. Your earlier command then takes effect.")

REASON(command_resource_failed, "resource message",
       "{resource}: {message}",
       "The resource failed and has reached its restart limit, so the command cannot finish.",
       "Fix the problem that the message names, then run `clusterctl online RESOURCE`.")

REASON(command_resource_waiting, "resource node obstacle",
       "{resource} is waiting on {node}, and starts automatically when this problem is fixed: {obstacle}",
       "A requirement of the resource, such as a network link or a device, is missing on the group's current node. The group "
       "cannot move to the other node either.",
       "Fix the problem that the message names.")

REASON(command_first_copy_unchosen, "resource",
       "{resource} cannot start until you choose a copy, because both nodes have data. On the node with the right data, run: "
       "clusterctl copy use {resource}",
       "This is the first start of a replicated resource with this name, so clusterd cannot know which node's data is right.",
       "Choose a copy. The other copy is preserved until you run `clusterctl copy discard RESOURCE`.")

REASON(command_replica_outdated, "group mirror owner peer",
       "group {group} cannot start: the replica of {mirror} on {owner} is outdated, and {peer} cannot take the group now; see "
       "'clusterctl status'",
       "Only the other node has the newest data, and that node is not available.",
       "Make the other node available. If the other node's data is lost permanently, run `clusterctl copy accept-loss RESOURCE` "
       "for a database or data directory, or `clusterctl mirror accept-loss MIRROR` for a DRBD disk.")

REASON(online_done, "name node",
       "{name} is online on {node}",
       "The command `clusterctl online` has finished successfully.",
       "No action is needed.")

REASON(online_overridden, "",
       "another command took the group offline before your command finished",
       "An `offline` command was given while your `online` command was running. The later command takes effect.",
       "Run `clusterctl events` to see who ran the later command.")

REASON(online_owner_unreachable, "node",
       "the group's owner, {node}, is unreachable. The group comes online when {node} is back, or when the other node can take "
       "over the group",
       "The cluster has stored your command, but no node can start the group now.",
       "Run `clusterctl status` to see why the other node does not take over the group.")

REASON(offline_done, "name",
       "{name} is offline",
       "The command `clusterctl offline` has finished successfully.",
       "No action is needed.")

REASON(offline_overridden, "",
       "another command brought the group or resource online again before your command finished",
       "An `online` command was given while your `offline` command was running. The later command takes effect.",
       "Run `clusterctl events` to see who ran the later command.")

REASON(offline_unconfirmed, "node",
       "the request to go offline is stored, but this node has no quorum and cannot tell whether {node} has stopped the "
       "resources",
       "The node that owns the group is unreachable, and may still be running the group.",
       "Run `clusterctl status` on the node that owns the group.")

REASON(offline_owner_unreachable, "node",
       "the request to go offline is stored; the group's owner, {node}, is unreachable",
       "The node that owns the group is unreachable. The cluster has stored your command. When the unreachable node returns, the "
       "resources will stay offline.",
       "No action is needed.")

REASON(move_done, "group node milliseconds",
       "{group} is online on {node}: the service was down for {milliseconds} ms",
       "The move has finished. The downtime begins with the stop of the first resource, and ends when all resources are online again. "
       "It lasts until the group's web pages give their usual answers.",
       "No action is needed.")

REASON(move_done_without_downtime, "group node",
       "{group} is online on {node}: the service was down for no measurable time",
       "The move has finished, and this node never saw the group offline during the move.",
       "No action is needed.")

REASON(move_done_partly_offline, "group node resource",
       "{group} has moved to {node}, and {resource} stays offline",
       "An operator took a part of the group offline before the move, and a move does not start that part.",
       "To start the whole group, run `clusterctl online GROUP`.")

REASON(group_stays_in_maintenance, "group node",
       "group {group} stays on {node}, because the group is in maintenance. Run 'clusterctl maintenance off {group}', and repeat "
       "this command",
       "clusterd does not move a group that is in maintenance. The rest of the command has taken effect.",
       "End the maintenance, and repeat the command.")

REASON(node_has_no_group_to_maintain, "node",
       "{node} owns no group, so nothing was put into maintenance. To keep groups away from that node: clusterctl pause {node}",
       "Maintenance of a node covers the groups that the node owns when the command is given.",
       "To work on a standby node, pause that node.")

REASON(move_done_offline, "group node",
       "{group} is owned by {node} now, and stays offline",
       "The group was offline before the move, and a move does not start an offline group.",
       "To start the group, run `clusterctl online GROUP`.")

REASON(move_owner_unreachable, "node",
       "the group has moved to {node}, but {node} is now unreachable; see 'clusterctl status'",
       "The target node became unreachable before reporting that the group is online.",
       "Run `clusterctl status` to see whether the other node takes over the group.")

REASON(move_cancelled, "cause",
       "the move was cancelled: {cause}",
       "The cluster cancelled the move before the group reached the target node. The message names the cause.",
       "Run `clusterctl why GROUP`, fix the cause, and move the group again.")

REASON(pause_done, "node",
       "{node} is paused",
       "A paused node keeps running its groups, but the cluster moves no other group to that node.",
       "To end the pause, run `clusterctl resume NODE`.")

REASON(drain_done, "node",
       "{node} is paused and drained",
       "The node is paused. Every group that can run on the other node has moved to the other node.",
       "To move the groups back, run `clusterctl resume NODE --failback`.")

REASON(resume_done, "node",
       "{node} is resumed",
       "The node is no longer paused, so groups can move to the node again.",
       "No action is needed.")

REASON(resume_with_failback_done, "node",
       "{node} is resumed, and its groups have moved back",
       "The node is no longer paused. The groups had left the node because of `clusterctl pause --drain`, and have now returned.",
       "No action is needed.")

REASON(drain_target_unreachable, "node",
       "the groups were moving to {node}, but {node} is now unreachable; see 'clusterctl status'",
       "The target node was lost while the groups were moving.",
       "Run `clusterctl status` to see where the groups are.")

REASON(group_did_not_move, "group node cause",
       "group {group} stays on {node}: {cause}",
       "The cluster cancelled the move of this group. The message names the cause.",
       "Run `clusterctl why GROUP`, fix the cause, and run the command again.")

REASON(apply_done, "",
       "the new configuration is active",
       "The nodes use the new configuration, and have finished starting and stopping the affected resources.",
       "No action is needed.")

REASON(apply_awaits_confirmation, "seconds",
       "the new configuration is active. The change is rolled back {seconds} s after the change was applied, unless you run "
       "'clusterctl confirm'",
       "The configuration was applied with `--confirm`, so the cluster restores the previous configuration unless you confirm "
       "the change in time.",
       "Check that everything works, then run `clusterctl confirm` before the deadline.")

REASON(apply_superseded, "",
       "the new configuration was applied, but has already been replaced by another configuration",
       "Before your command finished, another `clusterctl apply` or a rollback changed the configuration again.",
       "Run `clusterctl show config` to see the active configuration.")

REASON(apply_left_resources_offline, "problems",
       "the new configuration is active, but some resources are not online: {problems}",
       "Some resources did not come online after the configuration changed. The cluster does not restore the previous "
       "configuration when a resource fails to start.",
       "Fix the resources that the message names, or apply the previous configuration.")

REASON(confirm_done, "",
       "confirmed: the configuration will not be rolled back",
       "A configuration was applied with `--confirm`, and you have confirmed the change. The new configuration stays active.",
       "No action is needed.")

REASON(fail_done, "resource",
       "{resource} was made to fail; 'clusterctl status' shows how the cluster reacts",
       "The cluster handles the simulated failure like a real failure: the resource is restarted, or the resource's group fails "
       "over.",
       "Run `clusterctl reset RESOURCE` afterwards to clear the failure count.")

REASON(reset_done, "name",
       "{name}: the failure counts are cleared",
       "`clusterctl reset` sets the restart and failover counts to zero, and immediately starts a failed resource again.",
       "No action is needed.")

REASON(outdate_done, "mirror node",
       "the replica of {mirror} on {node} is marked as outdated",
       "The named node does not have the newest data. The group does not move to that node until the replica has "
       "caught up.",
       "Restore the connection between the nodes.")

REASON(outdate_clear_done, "mirror",
       "no replica of {mirror} is marked as outdated any more",
       "Neither replica is marked as outdated, so the group can run on either node again.",
       "No action is needed.")

REASON(maintenance_on_done, "name",
       "{name} is in maintenance: failures are reported, but nothing is restarted or failed over",
       "The cluster does not react to failures during maintenance, so you can stop and start the resources manually.",
       "When you have finished, run `clusterctl maintenance off`.")

REASON(maintenance_off_done, "name",
       "{name} is no longer in maintenance",
       "Maintenance has ended. If a resource fails, the cluster again restarts the resource or moves the resource's group.",
       "No action is needed.")
