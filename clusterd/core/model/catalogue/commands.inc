// Results and refusals of operators' commands. See all.inc for the form of an entry.

// Refusals. The command has changed nothing.

REASON(no_such_node, "name first second",
       "there is no node '{name}'; the nodes are {first} and {second}",
       "The command names a node that is not in the active configuration.",
       "Use one of the two names.")

REASON(no_such_group_or_resource, "name",
       "there is no group or resource '{name}'; 'clusterctl status' lists them",
       "The command names a group or resource that is not in the active configuration.",
       "Check the name with `clusterctl status`. If you have added it to the file, run `clusterctl apply`.")

REASON(no_such_group_or_node, "name",
       "there is no group or node '{name}'; 'clusterctl status' lists them",
       "Maintenance applies to a group, to all groups of a node, or to all groups.",
       "Check the name with `clusterctl status`.")

REASON(group_not_placed, "group",
       "group {group} has no owner yet. Try again in a moment",
       "The group was just added, and the leader has not assigned it to a node yet.",
       "Run the command again.")

REASON(move_needs_group, "resource group",
       "'{resource}' is a resource, and only groups can be moved. To move its group, run 'clusterctl move {group}'",
       "The resources of a group always run on the same node.",
       "Move the resource's group.")

REASON(fail_needs_resource, "group",
       "'{group}' is a group, and only a resource can be made to fail. Name one of its resources",
       "`clusterctl fail` simulates the failure of one resource.",
       "Run the command with the name of a resource.")

REASON(command_not_for_groups, "",
       "this command does not apply to a group or resource",
       "The command takes another kind of argument.",
       "Run the command with `--help` to see its arguments.")

REASON(fail_needs_online_resource, "resource",
       "{resource} is not online, so it cannot be made to fail",
       "`clusterctl fail` works only on a resource that its owner reports as online.",
       "Run `clusterctl online RESOURCE` first.")

REASON(group_in_maintenance, "group",
       "group {group} is in maintenance. Run 'clusterctl maintenance off {group}' first",
       "The cluster does not start, stop or move a group that is in maintenance.",
       "End the maintenance, then run the command again.")

REASON(maintenance_during_move, "group node",
       "group {group} is moving to {node}. Wait until the move has finished",
       "Maintenance cannot begin while a group moves.",
       "Run the command again after the move.")

REASON(move_back_during_move, "group node",
       "group {group} is moving to {node}. Wait until the move has finished, then move it back",
       "A move that is in progress cannot be reversed.",
       "Run the command again after the move.")

REASON(move_not_possible, "group node",
       "group {group} is not allowed on {node} (see the attribute 'possible' in the configuration)",
       "The attribute `possible` of the group, or of a resource that it needs, excludes this node.",
       "If the group should run there, change `possible` and run `clusterctl apply`.")

REASON(move_to_outdated_replica, "group node mirror",
       "group {group} cannot move to {node}, because the replica of {mirror} there is outdated. Wait until it is "
       "resynchronised; see 'clusterctl status'",
       "The target node does not have the newest data of the mirrored disk.",
       "Reconnect the mirror, wait until DRBD has resynchronised it, and run the command again.")

REASON(move_target_down, "node",
       "{node} is down. Start clusterd there first",
       "The target node is not joined with this node.",
       "Start clusterd on the target node, and check with `clusterctl status` that it has joined.")

REASON(move_target_paused, "node",
       "{node} is paused. Run 'clusterctl resume {node}' first",
       "A paused node is not given any groups.",
       "Resume the node, then run the command again.")

REASON(move_target_blocked, "group node obstacle",
       "group {group} cannot run on {node} now. {obstacle}",
       "A precondition of one of the group's resources is missing on the target node.",
       "Fix the problem that the message names, then run the command again.")

REASON(move_target_stopping, "node",
       "clusterd on {node} is being stopped. Start it again before you move a group there",
       "A node that is shutting down is not given any groups.",
       "Start clusterd on the target node again, then run the command again.")

REASON(move_target_stepping_down, "node",
       "{node} is stepping down because it cannot stop a resource; see 'clusterctl status'",
       "Something on the target node survived a kill, so the node is not given any groups.",
       "Remove it manually, or reboot the target node.")

REASON(drain_target_down, "node",
       "{node} cannot take the groups: it is down. Start clusterd there first",
       "Draining a node moves its groups to the other node, which is not joined.",
       "Start clusterd on the other node, or pause without `--drain`.")

REASON(drain_target_paused, "node",
       "{node} cannot take the groups: it is paused. Run 'clusterctl resume {node}' first",
       "Draining a node moves its groups to the other node, but a paused node is not given any groups.",
       "Resume the other node, or pause without `--drain`.")

REASON(drain_target_stopping, "node",
       "{node} cannot take the groups: it is being stopped. Start clusterd there again first",
       "Draining a node moves its groups to the other node, which is shutting down.",
       "Start clusterd on the other node again, or pause without `--drain`.")

REASON(failback_target_down, "node",
       "{node} is down, so no group can move back to it. Start clusterd there first",
       "`--failback` needs the resumed node to be joined.",
       "Start clusterd on the node, or resume it without `--failback`.")

REASON(failback_target_stopping, "node",
       "{node} is being stopped, so no group can move back to it. Start clusterd there again first",
       "`--failback` needs the resumed node to stay up.",
       "Start clusterd on the node again, or resume it without `--failback`.")

REASON(nothing_to_confirm, "",
       "no configuration is waiting for confirmation. Either it is already confirmed, or the deadline passed and it was rolled "
       "back; see 'clusterctl events'",
       "`clusterctl confirm` applies only between `clusterctl apply --confirm` and its deadline.",
       "Run `clusterctl show config` to see which configuration is active.")

REASON(no_such_mirror_or_node, "mirror node",
       "no group has a mirror of {mirror}, or there is no node '{node}'",
       "DRBD's fence-peer handler named a DRBD resource or a node that is not in the active configuration.",
       "Check that the attribute `drbd` and the node names match DRBD's configuration.")

REASON(outdate_needs_ownership, "group node",
       "{node} does not own group {group}, or is handing it over, so its replica must not continue without the peer",
       "Only the group's owner may mark the other node's replica as outdated.",
       "Run `clusterctl status` to see the owner, and reconnect the mirror.")

REASON(outdate_by_outdated_replica, "mirror node",
       "the replica of {mirror} on {node} is itself outdated, so it must not continue without the peer",
       "A node with an outdated replica cannot mark the newer replica as outdated.",
       "Reconnect the mirror and wait until DRBD has resynchronised it.")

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
       "The target of the move owns the group.",
       "No action is needed.")

REASON(already_paused, "node",
       "{node} is already paused",
       "The node was paused by an earlier command.",
       "To move its groups away too, add `--drain`.")

REASON(not_paused, "node",
       "{node} is not paused",
       "The node can already be given groups.",
       "No action is needed.")

REASON(outdated_mark_not_current, "mirror",
       "nothing was changed: no replica of {mirror} is marked as outdated, or the mark is from a later disconnection",
       "A request to clear the mark applies only to the disconnection that it names.",
       "Run `clusterctl status` to see whether a replica is still outdated.")

// Progress and results.

REASON(command_progress, "resource state node",
       "{resource} {state} on {node}",
       "A resource has changed its state while the command is in progress.",
       "No action is needed.")

REASON(command_progress_with_message, "resource state node message",
       "{resource} {state} on {node}: {message}",
       "A resource has changed its state while the command is in progress, and has reported a message.",
       "If the state is `failed`, fix the problem that the message names.")

REASON(command_leader_lost, "",
       "the leader was lost before it responded, so the command may or may not have taken effect. Check 'clusterctl status', "
       "and run the command again if necessary",
       "Commands are decided by the leader. The connection to it ended after the command was sent.",
       "Run `clusterctl status`, and run the command again if it had no effect.")

REASON(command_target_removed, "name",
       "{name} has been removed from the configuration",
       "A new configuration was applied while the command was in progress.",
       "Run `clusterctl status` to see the present groups and resources.")

REASON(command_interrupted_by_maintenance, "",
       "the group was put into maintenance before the command finished, so its resources are left as they are",
       "The cluster does not start or stop the resources of a group in maintenance.",
       "Run `clusterctl maintenance off GROUP` to let the command take effect.")

REASON(command_resource_failed, "resource message",
       "{resource}: {message}",
       "The resource failed and has no restarts left, so the command cannot finish.",
       "Fix the problem that the message names, then run `clusterctl online RESOURCE`.")

REASON(command_resource_waiting, "resource node obstacle",
       "{resource} is waiting on {node}, and starts automatically when this is fixed: {obstacle}",
       "A precondition of the resource is missing, and the group cannot move to the other node.",
       "Fix the problem that the message names.")

REASON(command_replica_outdated, "group mirror owner peer",
       "group {group} cannot start: the replica of {mirror} on {owner} is outdated, and {peer} cannot take the group now; see "
       "'clusterctl status'",
       "Only the other node has the newest data of the mirrored disk, and that node is not available.",
       "Make the other node available. If its data is lost permanently, run `clusterctl mirror accept-loss MIRROR`.")

REASON(online_done, "name node",
       "{name} is online on {node}",
       "The command has finished.",
       "No action is needed.")

REASON(online_overridden, "",
       "another command took the group offline before this one finished",
       "The later command takes effect.",
       "Run `clusterctl events` to see who ran it.")

REASON(online_owner_unreachable, "node",
       "the group's owner, {node}, is unreachable. The group comes online when {node} is back, or when the other node can take "
       "it over",
       "The command is stored, but no node can carry it out now.",
       "Run `clusterctl status` to see why the group is not taken over.")

REASON(offline_done, "name",
       "{name} is offline",
       "The command has finished.",
       "No action is needed.")

REASON(offline_overridden, "",
       "another command brought it online again before this one finished",
       "The later command takes effect.",
       "Run `clusterctl events` to see who ran it.")

REASON(offline_unconfirmed, "node",
       "the offline command is stored, but this node has no quorum and cannot tell whether {node} has stopped the resources",
       "The group's owner is unreachable and may still be running the group.",
       "Run `clusterctl status` on the owner.")

REASON(offline_owner_unreachable, "node",
       "the offline command is stored; the group's owner, {node}, is unreachable",
       "The owner will not start the resources when it comes back.",
       "No action is needed.")

REASON(move_done, "group node milliseconds",
       "{group} is online on {node}: the service was down for {milliseconds} ms",
       "The time runs from the stop of the first resource until all resources were online again.",
       "No action is needed.")

REASON(move_done_without_downtime, "group node",
       "{group} is online on {node}: the service was down for no measurable time",
       "This node did not see the group offline during the move.",
       "No action is needed.")

REASON(move_done_offline, "group node",
       "{group} is owned by {node} now, and stays offline",
       "The group was offline before the move, and a move does not start it.",
       "To start it, run `clusterctl online GROUP`.")

REASON(move_owner_unreachable, "node",
       "the group has moved to {node}, but {node} is now unreachable; see 'clusterctl status'",
       "The new owner was lost before it reported the group as online.",
       "Run `clusterctl status` to see whether the group is taken over.")

REASON(move_cancelled, "cause",
       "the move was cancelled: {cause}",
       "The group is no longer moving to the requested node.",
       "Run `clusterctl why GROUP`, fix the cause, and move the group again.")

REASON(pause_done, "node",
       "{node} is paused",
       "The node keeps its groups, but is not given any more.",
       "To undo this, run `clusterctl resume NODE`.")

REASON(drain_done, "node",
       "{node} is paused and drained",
       "All groups that can run on the other node have moved there.",
       "To move them back, run `clusterctl resume NODE --failback`.")

REASON(resume_done, "node",
       "{node} is resumed",
       "The node can be given groups again.",
       "No action is needed.")

REASON(resume_with_failback_done, "node",
       "{node} is resumed, and its groups have moved back",
       "The groups that were drained from the node have returned to it.",
       "No action is needed.")

REASON(drain_target_unreachable, "node",
       "the groups were moving to {node}, but {node} is now unreachable; see 'clusterctl status'",
       "The target node was lost while the groups were moving.",
       "Run `clusterctl status` to see where the groups are.")

REASON(group_did_not_move, "group node cause",
       "group {group} stays on {node}: {cause}",
       "The group's move was cancelled.",
       "Run `clusterctl why GROUP`, fix the cause, and run the command again.")

REASON(apply_done, "",
       "the new configuration is active",
       "The nodes use the new configuration, and the groups that it changes have settled.",
       "No action is needed.")

REASON(apply_awaits_confirmation, "seconds",
       "the new configuration is active. It is rolled back {seconds} s after it was applied, unless you run 'clusterctl "
       "confirm'",
       "The configuration was applied with `--confirm`.",
       "Check that everything works, then run `clusterctl confirm` before the deadline.")

REASON(apply_superseded, "",
       "the new configuration was applied, but another one has already replaced it",
       "Another `clusterctl apply`, or a rollback, followed before this command finished.",
       "Run `clusterctl show config` to see the active configuration.")

REASON(apply_left_resources_offline, "problems",
       "the new configuration is active, but some resources are not online: {problems}",
       "The configuration is not rolled back because of this.",
       "Fix the resources that the message names, or apply the previous configuration.")

REASON(confirm_done, "",
       "confirmed: the configuration will not be rolled back",
       "The configuration that was applied with `--confirm` stays active.",
       "No action is needed.")

REASON(fail_done, "resource",
       "{resource} was made to fail; 'clusterctl status' shows how the cluster reacts",
       "The cluster treats the simulated failure like a real one, and restarts the resource or fails its group over.",
       "Run `clusterctl reset RESOURCE` afterwards to clear the failure count.")

REASON(reset_done, "name",
       "{name}: the failure counts are cleared",
       "The restart and failover counts start from zero, and a failed resource is started again at once.",
       "No action is needed.")

REASON(outdate_done, "mirror node",
       "the replica of {mirror} on {node} is marked as outdated",
       "The group does not move to that node until its replica has been resynchronised.",
       "Reconnect the mirror.")

REASON(outdate_clear_done, "mirror",
       "no replica of {mirror} is marked as outdated any more",
       "The group can run on either node again.",
       "No action is needed.")

REASON(maintenance_on_done, "name",
       "{name} is in maintenance: failures are reported, but nothing is restarted or failed over",
       "You can now stop and start the resources manually.",
       "When you have finished, run `clusterctl maintenance off`.")

REASON(maintenance_off_done, "name",
       "{name} is no longer in maintenance",
       "The cluster restarts and fails over the resources again.",
       "No action is needed.")
