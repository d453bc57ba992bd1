// The reasons for checks of groups, hooks, and groups that stay together.

REASON(group_check_fails, "check node message",
       "check {check} is failing on {node}: {message}",
       "A check of the group has failed as often in a row as its attribute `failures` allows. The check's weight is added to the "
       "node's penalty, and the group moves if the other node has a lower penalty.",
       "Fix the service that the check tests on the named node.")

REASON(group_check_unknown, "check node message",
       "check {check} has no result on {node}: {message}",
       "A check of the group could not be run, or did not say whether the service works. Such a check never moves the group.",
       "Fix the check on the named node. `clusterctl agent try` runs a check manually.")

REASON(group_check_passes, "check node",
       "check {check} is passing again on {node}",
       "A check of the group has passed as often in a row as its attribute `rise` requires.",
       "No action is needed.")

REASON(cause_checks_fail, "checks node",
       "check {checks} is failing on {node}",
       "The group moved because the other node has a lower penalty, which is the sum of the weights of the failing checks.",
       "Fix the service that the check tests on the named node.")

REASON(penalties, "penalty node other_penalty other_node",
       "the weights of the failing checks add up to {penalty} on {node} and {other_penalty} on {other_node}",
       "A node's penalty is the sum of the weights of the group's checks that fail on that node.",
       "No action is needed.")

REASON(group_waits_for_checks, "",
       "waits for the first results of the group's checks",
       "When clusterd starts, a group with checks waits for up to 10 seconds, so that the group can start on the healthier node.",
       "No action is needed.")

REASON(check_move_delayed, "group node seconds",
       "Group {group} does not move to the healthier node {node} for another {seconds} s, because the group has moved repeatedly. "
       "'clusterctl reset {group}' ends the delay.",
       "The first two moves within 30 minutes are not delayed. After that, the delay doubles with each move, up to 10 minutes.",
       "Fix the unstable service or check, then run `clusterctl reset GROUP`.")

REASON(check_move_after_failure, "group node",
       "Group {group} does not move to {node}, although its checks are better there, because one of its resources failed on "
       "{node} recently. After you have fixed that resource, run 'clusterctl reset {group}'.",
       "Checks do not move a group to a node on which a resource of the group failed within the time in the attribute "
       "`failover-period`.",
       "Fix the resource, then run `clusterctl reset GROUP`.")

REASON(failback_waits_for_checks, "group node",
       "Group {group} does not fail back to {node} until the group's checks pass on {node}.",
       "A group does not fail back to a node that may have a higher penalty than the group's current node.",
       "Fix the service that the check tests. If the check passes only where the group runs, run `clusterctl move GROUP`.")

REASON(forecast_checks_move_group, "checks group node",
       "check {checks} of group {group} is failing on {node}. If the check still fails after the group has started there, and "
       "passes on the other node, the group moves to the other node",
       "A forecast cannot tell whether a check will pass when the group runs on the node.",
       "Fix the service that the check tests before you move the group.")

REASON(forecast_checks_fail, "checks group node",
       "check {checks} of group {group} is failing on {node}. The group runs there anyway, because no healthier node is available",
       "Failing checks never take a group offline.",
       "Fix the service that the check tests.")

REASON(move_done_with_failing_checks, "group node checks",
       "{group} is online on {node}, but check {checks} is failing there. If the check keeps failing, the group returns to the "
       "healthier node.",
       "An operator may move a group to a node on which a check fails, because some checks pass only where the group runs.",
       "To keep the group on this node whatever its checks say, pause the other node.")

REASON(cause_stays_with, "group",
       "it stays with group {group}",
       "The attribute `with` keeps two groups on the same node, so they move together.",
       "Run `clusterctl why` for the named group to see why that group moved.")

REASON(group_waits_for_companion, "group",
       "waits until group {group} is on this node",
       "A group with the attribute `with` starts only on the node that owns the named group.",
       "Run `clusterctl why` for the named group.")

REASON(group_is_separated, "group companion node",
       "Group {group} should be with group {companion}, which is on {node}, but cannot move there now.",
       "The node of the named group is down or paused, the group is in maintenance, or a resource cannot run on that node.",
       "Fix the cause. The group then moves automatically.")

REASON(companion_cannot_move, "group companion why",
       "{group} stays with group {companion}, which cannot move: {why}",
       "Groups that are connected by the attribute `with` move only together.",
       "Follow the advice in the message.")

REASON(hook_ran, "event program milliseconds",
       "the {event} hook {program} finished in {milliseconds} ms",
       "A `<hook>` of the group ran on this node and exited with status 0.",
       "No action is needed.")

REASON(hook_failed, "event error",
       "the {event} hook failed: {error}",
       "A `<hook>` of the group could not be run, exited with a status other than 0, or was killed at its timeout. The group is "
       "not affected, and the hook is not repeated.",
       "Run the hook's command manually on this node, and fix the command.")

REASON(hooks_skipped, "count",
       "{count} hooks were skipped, because the group changes its state faster than its hooks run",
       "The hooks of a group run one at a time. If too many hooks are waiting, only the hooks for the latest change are kept.",
       "Make the hooks faster, or fix the cause of the frequent changes.")
