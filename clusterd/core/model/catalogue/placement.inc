// Takeover, failover, failback and moves. See all.inc for the form of an entry.

// Why a group's placement last changed (placement/group_cause.hpp). These lines are the `cause` in status and in failover records.
// tests/compat compares four of them with recordings: first start, lost node, counted failure and move by a user.

REASON(cause_first_start, "",
       "first start",
       "The group is new, and has not moved since the cluster first assigned the group to a node.",
       "No action is needed.")

REASON(cause_node_lost, "node",
       "{node} is gone",
       "The node that owned the group was lost or stopped, so the other node took over the group.",
       "Run `clusterctl why GROUP` to see how the node was lost, and bring the node back.")

REASON(cause_newest_replica_lost, "node mirror survivor",
       "{node} is gone, and the replica of {mirror} on {survivor} is outdated",
       "The lost node wrote data while the replica was disconnected. The surviving node does not have that data, and therefore "
       "does not take over the group.",
       "Bring the lost node back. If the lost node's data cannot be recovered, run `clusterctl copy accept-loss RESOURCE` for a "
       "database or data directory, or `clusterctl mirror accept-loss MIRROR` for a DRBD disk.")

REASON(cause_target_unavailable, "node",
       "{node} can no longer take the group",
       "A move was cancelled. The target node was lost, paused or stopped, or is no longer allowed to run the group.",
       "Run `clusterctl status` to check the target node, then move the group again.")

REASON(cause_node_stopping, "node",
       "clusterd on {node} is being stopped",
       "Before clusterd stops on a node, the node's groups move to the other node.",
       "No action is needed.")

REASON(cause_node_stepping_down, "node",
       "{node} is stepping down because {node} cannot stop a resource",
       "clusterd killed a resource on this node, but the resource is still present. This node moves its remaining groups to the "
       "other node. This node then releases its permit to run resources, so that the other node can take over all groups.",
       "Run `clusterctl events` to see which resource could not be stopped. Stop that resource manually, or reboot the node.")

REASON(cause_replica_outdated, "mirror node",
       "the replica of {mirror} on {node} is outdated",
       "The other node has newer data, so the group moves to the other node.",
       "Wait until `clusterctl status` shows that the replica is current.")

REASON(cause_not_possible, "node",
       "the configuration does not allow the group on {node}",
       "The attribute `possible` does not allow the group on its current node, so the group moves to the other node.",
       "If you did not intend this move, correct the attribute `possible` and run `clusterctl apply`.")

REASON(cause_failback_to_preferred, "node",
       "failback: the preferred node {node} is available again",
       "The group had left its preferred node after a failure. The attribute `failback` now allows the group to return.",
       "No action is needed.")

REASON(cause_failback_to_keep_apart, "node",
       "failback: {node} is available again, and the group should run apart from another group",
       "The attribute `apart` specifies that two groups should run on different nodes. After a failure, both groups ran on the "
       "same node. One group now returns to the other node.",
       "No action is needed.")

REASON(cause_resource_blocked, "resource node obstacle",
       "{resource} is blocked on {node} ({obstacle})",
       "A requirement of the resource, such as a network link, is missing on the group's current node but present on the other "
       "node. The move does not count towards the limit in the attribute `failover-limit`.",
       "Fix the problem that the message names.")

REASON(cause_resource_failed, "resource node",
       "{resource} failed on {node}",
       "The resource failed and could not be restarted on its node, so the group failed over.",
       "Run `clusterctl why GROUP` to see the failure. After you have fixed the cause, run `clusterctl reset GROUP`.")

REASON(cause_resource_failed_counted, "resource node count limit",
       "{resource} failed on {node} (failover {count} of {limit})",
       "The resource failed and could not be restarted on its node, so the group failed over. After the group has reached the "
       "limit in the attribute `failover-limit`, a failed resource no longer causes a failover.",
       "Run `clusterctl why GROUP` to see the failure. After you have fixed the cause, run `clusterctl reset GROUP`.")

REASON(cause_moved, "",
       "moved by an operator",
       "An operator ran `clusterctl move`. The user's name is not known.",
       "No action is needed.")

REASON(cause_moved_by_user, "user",
       "moved by {user}",
       "The user named in the message ran `clusterctl move`.",
       "No action is needed.")

REASON(cause_node_drained, "node",
       "{node} is paused and drained",
       "An operator ran `clusterctl pause --drain`, which moves the node's groups to the other node.",
       "To move the groups back, run `clusterctl resume NODE --failback`.")

REASON(cause_node_resumed, "node",
       "{node} was resumed with --failback",
       "An operator ran `clusterctl resume --failback`, so the groups return to the node. The groups had left the node because "
       "of `clusterctl pause --drain`.",
       "No action is needed.")

// The planner's events.

REASON(group_placed, "node",
       "first start: the group is assigned to {node}",
       "The cluster assigned a new group to a node. The cluster chooses the group's preferred node if that node is available.",
       "No action is needed.")

REASON(group_taken_over, "lost node",
       "{lost} is gone and its permit has expired: {node} takes over",
       "The node that owned the group was lost, and the lost node's permit to run resources has expired. A node runs no "
       "resources without a permit, so the other node can safely start the group.",
       "Run `clusterctl why GROUP` to see how the node was lost, and bring the node back.")

REASON(stopped_group_taken_over, "lost node",
       "{lost} is gone, but had already stopped the group: {node} takes over",
       "The node that owned the group was lost during a move, but had already reported that the group was stopped. The other "
       "node therefore did not wait until the lost node's permit to run resources had expired.",
       "Bring the lost node back.")

REASON(takeover_needs_newest_replica, "cause lost mirror",
       "{cause}, so the group stays offline. Bring {lost} back. If the data on {lost} is lost permanently, run 'clusterctl "
       "mirror accept-loss {mirror}'",
       "The lost node wrote data while the mirror was disconnected. Starting the group on the surviving node would lose that "
       "data.",
       "Bring the lost node back. Run `clusterctl mirror accept-loss MIRROR` only if you accept the loss of the newer data.")

REASON(group_moves, "cause from to",
       "{cause}: the group moves from {from} to {to}",
       "The current node stops the group, and then the other node starts the group. The first part of the message names the cause "
       "of the move.",
       "Run `clusterctl why GROUP` to see the events that led to the move.")

REASON(group_handed_over, "from to cause",
       "the group has stopped on {from}, and {to} owns the group now ({cause})",
       "The previous owner reported that the group is stopped, so the new owner may start the group.",
       "No action is needed.")

REASON(group_move_cancelled, "target owner",
       "the move is cancelled because {target} can no longer take the group. The group stays on {owner}",
       "The target node was lost, paused or stopped during the move. A cancelled failover does not count towards the limit in "
       "the attribute `failover-limit`.",
       "Run `clusterctl status` to check the target node.")

REASON(maintenance_expired, "group",
       "maintenance of group {group} has ended because the time limit has expired",
       "The maintenance was started with a time limit, which has now expired. If a resource fails, the cluster again restarts "
       "the resource or moves the resource's group.",
       "If you need more time, run `clusterctl maintenance on GROUP` again.")

REASON(maintenance_interrupted, "group cause",
       "maintenance of group {group} has ended because {cause}",
       "Maintenance ends when the group has to leave its node, because the other node must be able to start the group.",
       "If you still need the maintenance, run `clusterctl maintenance on GROUP` after the group has moved.")

// Why a move did not complete.

REASON(move_start_failed, "resource node cause",
       "{resource} did not start on {node}: {cause}",
       "The group was assigned to the node, but one of its resources failed there.",
       "Fix the cause on that node, then run `clusterctl reset GROUP`.")

REASON(move_overtaken, "cause",
       "the group moved again before it was online ({cause})",
       "Another move or a takeover began before this move had finished.",
       "Run `clusterctl failovers` to see the outcome of the next move.")

REASON(move_not_observed, "node",
       "contact with {node} was lost during the move",
       "The node that recorded the move did not learn whether the group came online on the target.",
       "Run `clusterctl why GROUP` to see where the group is now.")

REASON(move_not_wanted, "",
       "the group was taken offline or removed during the move",
       "An operator's command ended the move before the group was online on the target.",
       "No action is needed.")

REASON(move_awaits_copy, "",
       "the group waits until an operator chooses a copy of its data",
       "The previous owner was stopped while it was not known which node has the right data.",
       "Follow the advice of `clusterctl status`.")

// The evidence that is recorded with a failover.

REASON(failover_target_available, "node",
       "{node} is up, is not paused and is allowed to run the group",
       "Before a failover, the cluster checks that the target node can run the group. The message lists the conditions that were "
       "met.",
       "No action is needed.")

REASON(failover_target_unblocked, "node",
       "the resource is not blocked on {node}; the move does not count against the attribute 'failover-limit'",
       "A requirement of a resource, such as a network link, is missing on the group's current node but present on the other "
       "node.",
       "Fix the problem on the node that the group has left.")

// Notes in status on why a group stays where it is. They are full sentences.

REASON(failover_target_blocked, "group node obstacle",
       "Group {group} cannot move to {node} now. {obstacle}.",
       "A resource of the group has a requirement, such as a network link or a device, that is missing on the standby node.",
       "Fix the problem that the message names. Until the problem is fixed, the group moves only if its current node is lost or "
       "stopped.")

REASON(failover_delayed, "group wait",
       "Group {group} has failed over repeatedly. For the next {wait}, the group stays on its node even if a resource fails. "
       "'clusterctl reset {group}' ends the delay.",
       "If the attribute `failover-limit` is not set, the cluster delays repeated failovers. The delay doubles with each "
       "failover, up to 10 minutes.",
       "Fix the failing resource, then run `clusterctl reset GROUP`.")

REASON(failback_delayed_by_failure, "group node wait resource",
       "Group {group} does not fail back to {node} for another {wait}, because {resource} failed on {node}. After you have fixed "
       "{resource}, run 'clusterctl reset {group}'.",
       "After a group has failed on a node, the group does not fail back to that node until the time in the attribute "
       "`failover-period` has passed.",
       "Fix the resource on the node where the resource failed, then run `clusterctl reset GROUP`.")

REASON(failback_delayed_by_flapping, "group node wait",
       "Group {group} does not fail back to {node} for another {wait}, because the group has had to leave {node} repeatedly. To "
       "move the group now, run 'clusterctl move {group}'.",
       "A requirement of the group, such as a network link, disappears repeatedly on the preferred node. The failback delay "
       "doubles each time, up to 10 minutes.",
       "Fix the unstable network link or other cause. Then wait for the failback, or run `clusterctl move GROUP`.")

REASON(failback_scheduled, "group node time",
       "Group {group} fails back to {node} at {time}. To move the group now, run 'clusterctl move {group}'.",
       "The attribute `failback` specifies a daily time window. The group fails back only during that window.",
       "Wait for the time window, or run `clusterctl move GROUP`.")
