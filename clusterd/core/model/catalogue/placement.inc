// Takeover, failover, failback and moves. See all.inc for the form of an entry.

// Why a group's placement last changed (placement/group_cause.hpp). These lines are the `cause` in status and in failover records.
// tests/compat compares four of them with recordings: first start, lost node, counted failure and move by a user.

REASON(cause_first_start, "",
       "first start",
       "The group is new and has not moved since it got its first owner.",
       "No action is needed.")

REASON(cause_node_lost, "node",
       "{node} is gone",
       "The group's owner was lost or stopped, and the other node took the group over.",
       "Run `clusterctl why GROUP` to see how the node was lost, and bring the node back.")

REASON(cause_newest_replica_lost, "node mirror survivor",
       "{node} is gone, and the replica of {mirror} on {survivor} is outdated",
       "The lost node wrote data while the mirror was disconnected. The surviving node does not have that data, so it does not "
       "take the group over.",
       "Bring the lost node back. If its data is lost permanently, run `clusterctl mirror accept-loss MIRROR`.")

REASON(cause_target_unavailable, "node",
       "{node} can no longer take the group",
       "A move was cancelled because its target was lost, paused or stopped, or may no longer run the group.",
       "Run `clusterctl status` to check the target node, then move the group again.")

REASON(cause_node_stopping, "node",
       "clusterd on {node} is being stopped",
       "A node moves its groups to its peer before clusterd stops.",
       "No action is needed.")

REASON(cause_node_stepping_down, "node",
       "{node} is stepping down because it cannot stop a resource",
       "Something on the node survived a kill. The node moves its other groups away and then releases its permit, so that the "
       "peer can take over.",
       "Run `clusterctl events` to see what could not be stopped. Remove it manually, or reboot the node.")

REASON(cause_replica_outdated, "mirror node",
       "the replica of {mirror} on {node} is outdated",
       "The other node has newer data on the mirrored disk, so the group moves there.",
       "Reconnect the mirror and wait until DRBD has resynchronised it.")

REASON(cause_not_possible, "node",
       "the configuration does not allow the group on {node}",
       "The attribute `possible` excludes the group's owner, so the group moves to the other node.",
       "If this is not intended, correct `possible` and run `clusterctl apply`.")

REASON(cause_failback_to_preferred, "node",
       "failback: the preferred node {node} is available again",
       "The group had left its preferred node after a failure, and its `failback` setting now allows it to return.",
       "No action is needed.")

REASON(cause_failback_to_keep_apart, "node",
       "failback: {node} is available again, and the group should run apart from another group",
       "Two groups that are configured with `apart` shared a node after a failure. One of them returns to the other node.",
       "No action is needed.")

REASON(cause_resource_blocked, "resource node obstacle",
       "{resource} is blocked on {node} ({obstacle})",
       "A precondition of the resource, such as a network link, is missing on the owner but not on the other node. The move "
       "does not count against `failover-limit`.",
       "Fix the problem that the message names.")

REASON(cause_resource_failed, "resource node",
       "{resource} failed on {node}",
       "The resource failed and could not be restarted on its node, so the group failed over.",
       "Run `clusterctl why GROUP` to see the failure. After you have fixed it, run `clusterctl reset GROUP`.")

REASON(cause_resource_failed_counted, "resource node count limit",
       "{resource} failed on {node} (failover {count} of {limit})",
       "The resource failed and could not be restarted on its node, so the group failed over. When `failover-limit` is reached, "
       "a failure no longer moves the group.",
       "Run `clusterctl why GROUP` to see the failure. After you have fixed it, run `clusterctl reset GROUP`.")

REASON(cause_moved, "",
       "moved by an operator",
       "An operator ran `clusterctl move`. The user's name is not known.",
       "No action is needed.")

REASON(cause_moved_by_user, "user",
       "moved by {user}",
       "This user ran `clusterctl move`.",
       "No action is needed.")

REASON(cause_node_drained, "node",
       "{node} is paused and drained",
       "An operator ran `clusterctl pause --drain`, which moves all groups off the node.",
       "To move the groups back, run `clusterctl resume NODE --failback`.")

REASON(cause_node_resumed, "node",
       "{node} was resumed with --failback",
       "An operator resumed a drained node and requested that its groups return to it.",
       "No action is needed.")

// The planner's events.

REASON(group_placed, "node",
       "first start: the group is assigned to {node}",
       "A new group got its first owner. The planner chooses the preferred node if that node is available.",
       "No action is needed.")

REASON(group_taken_over, "lost node",
       "{lost} is gone and its permit has expired: {node} takes over",
       "The owner was lost. A node runs nothing without a permit, so the other node can safely start the group.",
       "Run `clusterctl why GROUP` to see how the node was lost, and bring the node back.")

REASON(stopped_group_taken_over, "lost node",
       "{lost} is gone, but had already stopped the group: {node} takes over",
       "The owner was lost during a move, after it had reported the group as stopped. The other node did not have to wait for "
       "its permit to expire.",
       "Bring the lost node back.")

REASON(takeover_needs_newest_replica, "cause lost mirror",
       "{cause}, so the group stays offline. Bring {lost} back. If its data is lost permanently, run 'clusterctl mirror "
       "accept-loss {mirror}'",
       "The lost node wrote data while the mirror was disconnected. Starting the group on the surviving node would lose that "
       "data.",
       "Bring the lost node back. Run `clusterctl mirror accept-loss MIRROR` only if you accept the loss of the newer data.")

REASON(group_moves, "cause from to",
       "{cause}: the group moves from {from} to {to}",
       "The owner stops the group, and then the other node starts it. The first part of the message is the cause.",
       "Run `clusterctl why GROUP` to see the events that led to the move.")

REASON(group_handed_over, "from to cause",
       "the group has stopped on {from}, and {to} owns it now ({cause})",
       "The previous owner reported that the group is stopped, so the new owner may start it.",
       "No action is needed.")

REASON(group_move_cancelled, "target owner",
       "the move is cancelled because {target} can no longer take the group. The group stays on {owner}",
       "The target was lost, paused or stopped during the move. A cancelled failover does not count against `failover-limit`.",
       "Run `clusterctl status` to check the target node.")

REASON(maintenance_expired, "group",
       "maintenance of group {group} has ended because its time limit has expired",
       "The maintenance was started with a time limit. The cluster restarts and fails over the group's resources again.",
       "If you need more time, run `clusterctl maintenance on GROUP` again.")

REASON(maintenance_interrupted, "group cause",
       "maintenance of group {group} has ended because {cause}",
       "Maintenance ends when the group has to leave its node, because the other node must be able to start it.",
       "If you still need the maintenance, run `clusterctl maintenance on GROUP` after the group has moved.")

// The evidence that is recorded with a failover.

REASON(failover_target_available, "node",
       "{node} is up, is not paused and is allowed to run the group",
       "The planner checked these conditions before it chose the target of a failover.",
       "No action is needed.")

REASON(failover_target_unblocked, "node",
       "{node} does not have this problem; the move does not count against failover-limit",
       "The precondition that is missing on the owner is present on the other node.",
       "Fix the problem on the previous owner.")

// Notes in status on why a group stays where it is. They are full sentences.

REASON(failover_target_blocked, "group node obstacle",
       "Group {group} cannot move to {node} now. {obstacle}.",
       "A precondition of one of the group's resources is missing on the standby node.",
       "Fix the problem that the message names. Until then, the group moves only if its owner is lost or stopped.")

REASON(failover_delayed, "group wait",
       "Group {group} has failed over repeatedly, so a failed resource does not move it for another {wait}. 'clusterctl reset "
       "{group}' ends the delay.",
       "Without a `failover-limit`, each further failover is delayed twice as long as the previous one, up to 10 minutes.",
       "Fix the failing resource, then run `clusterctl reset GROUP`.")

REASON(failback_delayed_by_failure, "group node wait resource",
       "Group {group} does not fail back to {node} for another {wait}, because {resource} failed there. If that is fixed, run "
       "'clusterctl reset {group}'.",
       "A group does not return to a node on which it failed within `failover-period`.",
       "Fix the resource on that node, then run `clusterctl reset GROUP`.")

REASON(failback_delayed_by_flapping, "group node wait",
       "Group {group} does not fail back to {node} for another {wait}, because it has had to leave that node repeatedly. To "
       "move it now, run 'clusterctl move {group}'.",
       "A precondition, such as a network link, keeps disappearing on the preferred node. The delay doubles each time, up to 10 "
       "minutes.",
       "Fix the unstable precondition, then wait or run `clusterctl move GROUP`.")

REASON(failback_scheduled, "group node time",
       "Group {group} fails back to {node} at {time}. To move it now, run 'clusterctl move {group}'.",
       "The group fails back only within the time window of its `failback` setting.",
       "Wait for the window, or run `clusterctl move GROUP`.")
