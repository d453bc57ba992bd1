// The checks before and after a planned move or a restart. See all.inc for the format.

REASON(start_would_fail, "evidence",
       "{evidence} Nothing was stopped. To go ahead anyway, add --force",
       "The command would stop a working service, and a current check shows that the service could not run afterwards.",
       "Fix the cause, and run the command again.")

REASON(start_in_doubt, "evidence",
       "warning: {evidence}",
       "A check has found a problem on the target node. The command continues, because the problem may be harmless or because "
       "the command was forced.",
       "Run `clusterctl check-standby`, and fix the problem.")

REASON(move_cancelled_by_warm_start, "group owner cause",
       "the move was cancelled, and {group} keeps running on {owner}, because {cause}. Fix the cause, or add --force to move "
       "the group anyway",
       "A resource with `warm=\"yes\"` starts on the target node before the group is stopped. This start failed.",
       "Fix the cause on the target node. If the resource cannot start before its group has arrived, remove the attribute `warm`.")

REASON(group_stays_after_warm_start, "owner cause",
       "the move is cancelled, and the group keeps running on {owner}, because {cause}",
       "A planned move or a failback does not stop a working group after one of its resources has failed on the target node.",
       "Fix the cause on the target node, then move the group again.")

REASON(cause_moved_by_force, "user",
       "moved by {user} with --force",
       "An operator has moved the group, whatever was known about the target node.",
       "No action is needed.")

REASON(failback_awaits_target, "group node evidence",
       "{group} does not fail back to {node} yet. {evidence}",
       "A failback does not stop a working group while a check shows that the group could not run on the preferred node.",
       "Fix the cause. The group then fails back automatically.")

REASON(failback_delayed_by_warm_start, "group node wait",
       "{group} did not fail back, because a start on {node} failed. The next attempt is in {wait}.",
       "A resource with `warm=\"yes\"` did not start on the preferred node, so the group keeps running where it is.",
       "Run `clusterctl why GROUP`, and fix the cause. To try again at once, run `clusterctl reset GROUP`.")

REASON(service_did_not_stay_up, "name node cause group",
       "{name} was started on {node}, but did not stay up: {cause}. See 'clusterctl status {group}'",
       "After a move or a restart, a program must keep running and pass its health checks. The cluster handles this failure "
       "like any other, so the group may be restarted or may fail over.",
       "Run `clusterctl why GROUP`, and fix the cause on that node.")

REASON(awaiting_first_health_check, "resource node",
       "waiting until {resource} passes its health checks on {node}",
       "The resource has started, but does not serve yet. The attribute `start-period` of its checks limits the wait.",
       "Wait for the service to finish starting.")

REASON(awaiting_usual_answer, "group node",
       "waiting until {group} gives its usual answer on {node}",
       "The group is online, but a web page is slow or shows an error. An application may load only at its first request.",
       "Wait for the application. The command gives up after 90 s.")
