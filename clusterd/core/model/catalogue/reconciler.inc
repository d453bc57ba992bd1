// Starts, stops, restarts, waiting and repair of resources. See all.inc for the form of an entry.

// Events. They are shown after the resource's name.

REASON(resource_restarted, "cause count limit",
       "failed: {cause}; restarting it on this node (restart {count} of {limit})",
       "The resource failed, and its restart limit allows another restart on the same node.",
       "Run `clusterctl why RESOURCE` and read the resource's log to find the cause.")

REASON(resource_restart_limit_reached, "cause seconds",
       "failed: {cause}; its restart limit on this node is reached. If the group stays on this node, the next attempt is in "
       "{seconds} s",
       "The resource has used all its restarts. The group fails over if it needs the resource and the other node can run it.",
       "Fix the resource, then run `clusterctl reset RESOURCE` to start it at once.")

REASON(resource_not_restartable, "cause seconds",
       "failed: {cause}; a restart on this node cannot fix this. If the group stays on this node, the next attempt is in "
       "{seconds} s",
       "The cause lies in the node, for example a missing program, or an earlier restart did not help. The group fails over if "
       "it needs the resource and the other node can run it.",
       "Fix the cause, then run `clusterctl reset RESOURCE` to start the resource at once.")

REASON(resource_retried, "",
       "starting the failed resource again, because its retry delay has expired",
       "A resource that has no restarts left is retried after `retry-after`. The delay doubles with each failed retry.",
       "If the resource fails again, run `clusterctl why RESOURCE`.")

REASON(resource_failed_in_maintenance, "cause",
       "failed: {cause}; it is not restarted, because its group is in maintenance",
       "During maintenance the cluster reports failures but does not react to them.",
       "Repair the resource, or run `clusterctl maintenance off GROUP` to let the cluster restart it.")

REASON(warm_start_failed, "cause",
       "could not be started ahead of its group: {cause}; it will be started with the group",
       "A resource with `warm=\"yes\"` starts on the next owner before the group moves. This early start failed, which does not "
       "count as a failure.",
       "If this happens at every move, check that the resource can start without the group's IP addresses.")

REASON(resource_stopped_with_warning, "warning",
       "is offline, with a warning: {warning}",
       "The resource has stopped, but its driver reported a problem during the stop.",
       "Read the warning, and check whether the resource left anything behind.")

REASON(resource_stop_failed, "cause",
       "could not be taken offline: {cause}",
       "A normal stop failed or timed out. The node now kills the resource.",
       "Read the resource's log. If it needs more time to stop, increase `offline-timeout`.")

REASON(resource_kill_failed, "cause",
       "could not be killed: {cause}",
       "The resource may still be running, so it cannot be started on the other node. This node keeps trying to kill it.",
       "Stop the resource manually, or reboot the node.")

REASON(resource_waits_for_precondition, "obstacle",
       "is waiting: {obstacle}",
       "A precondition, such as a network link or a device, is missing on this node. Waiting does not count as a failure.",
       "Fix the problem that the message names. The resource then continues automatically.")

REASON(resource_wait_ended, "",
       "is no longer waiting",
       "The missing precondition is present again.",
       "No action is needed.")

REASON(resource_repaired, "cause",
       "was repaired in place, and nothing was restarted: {cause}",
       "An address, route or export disappeared, and the node restored it without stopping the resources that depend on it.",
       "If this happens repeatedly, find the program that removes it, such as a network manager.")

// Why a resource failed. These lines appear in its status and within the events above.

REASON(resource_failed_by_operator, "",
       "made to fail by an operator",
       "An operator ran `clusterctl fail`. The cluster treats it like a real one.",
       "Run `clusterctl reset RESOURCE` to clear the failure count.")

REASON(resource_did_not_start, "",
       "it did not come online",
       "The start ended without an error message, but the resource is not online.",
       "Read the resource's log.")

REASON(resource_stopped_unexpectedly, "",
       "it went offline unexpectedly",
       "The resource stopped or disappeared, and the cluster did not stop it.",
       "Read the resource's log, and check whether another program or a user stopped it.")

REASON(resource_state_undetermined, "cause",
       "its state cannot be determined: {cause}",
       "Five probes in a row could not tell whether the resource is running, so it counts as failed.",
       "Fix the problem that the message names.")

REASON(repair_limit_reached, "cause count",
       "{cause}; it has been repaired {count} times within a minute",
       "The resource keeps disappearing, so the node stops repairing it and treats it as failed.",
       "Find the program that removes it, such as a network manager.")

REASON(repair_failed, "cause error",
       "{cause}; it could not be repaired: {error}",
       "The resource disappeared and could not be restored, so it counts as failed.",
       "Fix the error that the message names.")

REASON(health_check_starting, "check result",
       "starting; check {check} has not passed yet: {result}",
       "The resource has just started. Failures of this health check do not count until it has passed once or its "
       "`start-period` has expired.",
       "Wait for the service to finish starting.")

REASON(health_check_start_period_expired, "check result",
       "check {check} did not pass within its start period: {result}",
       "The resource started, but this health check never passed.",
       "Read the resource's log. If the service needs more time to start, increase `start-period`.")

REASON(health_check_failed, "check count result",
       "check {check} failed {count} times in a row: {result}",
       "The health check reached its limit of consecutive failures, so the resource counts as failed.",
       "Check the service. If it is only slow, increase `timeout` or `failures` of the health check.")

REASON(health_check_not_runnable, "check count result",
       "check {check} could not be run {count} times in a row: {result}",
       "The health check gave no result as often as its attribute `unknown-failures` allows, so the resource counts as failed.",
       "Fix the problem that prevents the health check from running.")

// Why a resource does not start yet. These lines appear in its status.

REASON(resource_network_down, "network",
       "network {network} is down",
       "The resource uses a <network> that has no carrier, or whose ping targets do not respond, on this node.",
       "Check the cable, the switch port and the ping targets.")

REASON(group_waits_for_group, "group",
       "waits for group {group} to be online",
       "The attribute `after` makes this group start after the other group.",
       "Run `clusterctl why` for the other group if it does not come online.")

REASON(group_waits_for_priority, "group",
       "waits for group {group}, which has a higher priority",
       "Groups with a higher `priority` start first. This group waits for at most 10 seconds.",
       "No action is needed.")

// The evidence that is recorded with a failure.

REASON(resource_uptime, "duration",
       "it was online for {duration}",
       "This is how long the resource ran before it failed.",
       "If it fails soon after every start, check its configuration and its log.")

REASON(health_check_result, "check result",
       "check {check}: {result}",
       "This is the latest result of the health check.",
       "If the result is not ok, check the service and the settings of the health check.")

REASON(health_check_failure_count, "check result count limit",
       "check {check}: {result}, {count} in a row (the resource fails at {limit})",
       "The resource counts as failed when a health check fails as often in a row as its attribute `failures` specifies.",
       "Check the service. If it is only slow, increase `timeout` or `failures` of the health check.")

REASON(resource_restart_count, "used limit period",
       "{used} of {limit} restarts used within {period}",
       "The node restarts a failed resource only this often within the restart period.",
       "After you have fixed the resource, run `clusterctl reset RESOURCE` to clear the count.")
