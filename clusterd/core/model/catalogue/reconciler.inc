// Starts, stops, restarts, waiting and repair of resources. See all.inc for the form of an entry.

// Events. They are shown after the resource's name.

REASON(resource_restarted, "cause count limit",
       "failed: {cause}; restarting the resource on this node (restart {count} of {limit})",
       "The resource failed. The resource has not reached its restart limit, so clusterd restarts the resource on the same node.",
       "Run `clusterctl why RESOURCE` and read the resource's log to find the cause.")

REASON(resource_restart_limit_reached, "cause seconds",
       "failed: {cause}; the resource's restart limit on this node is reached. If the group stays on this node, the next attempt "
       "is in {seconds} s",
       "The resource failed again after the last restart that its restart limit allows. The group fails over if the resource has "
       "`affects-group=\"yes\"` (the default) and the other node can run the group.",
       "Fix the resource, then run `clusterctl reset RESOURCE` to start the resource immediately.")

REASON(resource_failed_on_probation, "cause seconds",
       "failed: {cause}. The resource is new and has never worked, so its group stays on this node. The next attempt is in "
       "{seconds} s",
       "A resource that is added to a running group is on probation until it has worked once. Its failure does not move the group.",
       "Fix the cause and run `clusterctl reset RESOURCE`, or run `clusterctl remove RESOURCE`.")

REASON(resource_not_restartable, "cause seconds",
       "failed: {cause}; a restart on this node cannot fix the failure. If the group stays on this node, the next attempt is in "
       "{seconds} s",
       "Either the node itself has a problem, such as a missing program, or an earlier restart did not help. The group fails "
       "over if the resource has `affects-group=\"yes\"` (the default) and the other node can run the group.",
       "Fix the cause, then run `clusterctl reset RESOURCE` to start the resource immediately.")

REASON(resource_retried, "",
       "starting the failed resource again, because the retry delay has expired",
       "When a failed resource has reached its restart limit, clusterd tries to start the resource again after the delay in the "
       "attribute `retry-after`. The delay doubles after each failed attempt.",
       "If the resource fails again, run `clusterctl why RESOURCE`.")

REASON(resource_failed_in_maintenance, "cause",
       "failed: {cause}; the resource is not restarted, because its group is in maintenance",
       "While a group is in maintenance, the cluster reports failures but does not restart or move the group's resources.",
       "Repair the resource, or run `clusterctl maintenance off GROUP` so that the cluster restarts the resource.")

REASON(warm_start_failed, "cause",
       "could not be started in advance on the target node: {cause}",
       "A resource with `warm=\"yes\"` starts on the target node before its group moves to that node. This early start failed. "
       "A planned move is then cancelled. In a failover, a shutdown or a forced move, the start is tried again with the group.",
       "If the early start fails at every move, check that the resource can start without the group's IP addresses.")

REASON(resource_stopped_with_warning, "warning",
       "is offline, with a warning: {warning}",
       "The resource has stopped, but a problem occurred during the stop.",
       "Read the warning, and check whether the resource was removed completely from the node.")

REASON(resource_stop_failed, "cause",
       "could not be taken offline: {cause}",
       "The normal stop of the resource failed or timed out. The node now kills the resource.",
       "Read the resource's log. If the resource needs more time to stop, increase the attribute `offline-timeout`.")

REASON(resource_kill_failed, "cause",
       "could not be killed: {cause}",
       "The resource may still be running on this node, so the other node must not start the resource. This node keeps trying to "
       "kill the resource.",
       "Stop the resource manually, or reboot the node.")

REASON(resource_waits_for_precondition, "obstacle",
       "is waiting: {obstacle}",
       "A requirement of the resource, such as a network link or a device, is missing on this node. The cluster does not count "
       "this wait as a failure.",
       "Fix the problem that the message names. The resource then continues automatically.")

REASON(resource_wait_ended, "",
       "is no longer waiting",
       "The resource was waiting for a requirement, such as a network link or a device. That requirement is now met.",
       "No action is needed.")

REASON(resource_repaired, "cause",
       "was repaired in place, and nothing was restarted: {cause}",
       "An IP address, route or export disappeared, and clusterd restored the missing item. No dependent resource was stopped.",
       "If repairs happen repeatedly, find the program that removes the address, route or export. A network manager is a typical "
       "cause.")

// Why a resource failed. These lines appear in its status and within the events above.

REASON(resource_failed_by_operator, "",
       "an operator triggered a test failure with 'clusterctl fail'",
       "An operator ran `clusterctl fail`. The cluster handles the simulated failure like a real failure.",
       "Run `clusterctl reset RESOURCE` to clear the failure count.")

REASON(resource_did_not_start, "",
       "the resource did not come online",
       "The start of the resource finished without an error message, but the resource is not online.",
       "Read the resource's log.")

REASON(resource_stopped_unexpectedly, "",
       "the resource went offline unexpectedly",
       "The resource stopped or disappeared, although the cluster had not requested a stop.",
       "Read the resource's log. Check whether another program or a user stopped the resource.")

REASON(resource_state_undetermined, "cause",
       "the resource's state cannot be determined: {cause}",
       "clusterd tried five times in a row to determine whether the resource is running, without a result. clusterd therefore "
       "treats the resource as failed.",
       "Fix the problem that the message names.")

REASON(repair_limit_reached, "cause count",
       "{cause}; the resource has been repaired {count} times within a minute",
       "The resource disappeared again after each repair. The node now stops the repairs and treats the resource as failed.",
       "Find the program that removes the resource. A network manager is a typical cause.")

REASON(repair_failed, "cause error",
       "{cause}; the resource could not be repaired: {error}",
       "The resource disappeared and could not be restored, so the cluster treats the resource as failed.",
       "Fix the error that the message names.")

REASON(health_check_starting, "check result",
       "starting; check {check} has not passed yet: {result}",
       "The resource has just started. The cluster ignores failures of this health check until the check has passed once, or "
       "until the time in the check's attribute `start-period` has passed.",
       "Wait for the service to finish starting.")

REASON(health_check_start_period_expired, "check result",
       "check {check} did not pass within its start period: {result}",
       "The resource started, but this health check did not pass within the time that the check's attribute `start-period` "
       "allows.",
       "Read the resource's log. If the service needs more time to start, increase the attribute `start-period`.")

REASON(health_check_failed, "check count result",
       "check {check} failed {count} times in a row: {result}",
       "The health check reached its limit of consecutive failures, so the cluster treats the resource as failed.",
       "Check the service. If the service works but is slow, increase the attribute `timeout` or `failures` of the health check.")

REASON(health_check_not_runnable, "check count result",
       "check {check} could not be run {count} times in a row: {result}",
       "The health check gave no result several times in a row, and reached the limit in the attribute `unknown-failures`. The "
       "cluster therefore treats the resource as failed.",
       "Fix the problem that prevents the health check from running.")

// Why a resource does not start yet. These lines appear in its status.

REASON(node_is_cut_off, "node peer",
       "clients cannot reach {node}: it has lost its router and {peer} on this network, while {peer} reaches its own router",
       "The node's interface has a carrier, but the network does not pass its packets. Its groups move to the other node.",
       "Check the node's switch port, VLAN and cable.")
REASON(resource_network_down, "network",
       "network {network} is down",
       "The resource uses a <network> that is down on this node. Either the interface has no carrier, or the ping targets do not "
       "respond.",
       "Check the cable, the switch port and the ping targets.")

REASON(group_waits_for_group, "group",
       "waits for group {group} to be online",
       "The attribute `after` of this group names another group. This group starts only when the other group is online.",
       "If the other group does not come online, run `clusterctl why GROUP` for the other group.")

REASON(group_waits_for_priority, "group",
       "waits for group {group}, which has a higher priority",
       "Groups with a higher value of the attribute `priority` start first. This group waits at most 10 seconds for those groups.",
       "No action is needed.")

// The evidence that is recorded with a failure.

REASON(resource_uptime, "duration",
       "the resource was online for {duration}",
       "The message shows how long the resource ran before the failure.",
       "If the resource fails soon after every start, check the resource's configuration and log.")

REASON(health_check_result, "check result",
       "check {check}: {result}",
       "The message shows the latest result of the health check.",
       "If the result is not ok, check the service and the settings of the health check.")

REASON(health_check_failure_count, "check result count limit",
       "check {check}: {result}, {count} in a row (the resource fails at {limit})",
       "The cluster counts the consecutive failures of each health check. The resource fails when the count reaches the value of "
       "the check's attribute `failures`.",
       "Check the service. If the service works but is slow, increase the attribute `timeout` or `failures` of the health check.")

REASON(resource_restart_count, "used limit period",
       "{used} of {limit} restarts used within {period}",
       "A node restarts a failed resource only a limited number of times within the restart period. The message shows how many "
       "restarts were used.",
       "After you have fixed the resource, run `clusterctl reset RESOURCE` to clear the count.")
