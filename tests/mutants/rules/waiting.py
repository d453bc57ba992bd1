"""Waiting, repair in place and back-off."""
from rules.listing import HAPPENED, PLANNER, mutant

WAITING, REPAIR, POLICY = "reconciler_waiting.cpp", "reconciler_repair.cpp", "failover_policy.cpp"

mutant("repaired-without-the-right", "a repair starts without a permit or a committed decision",
       (REPAIR, "if («!rights.may_start» || now.mono < l.repair.due", "false"))
mutant("repaired-while-it-moves", "a repair goes on although the group is no longer wanted on the node",
       (REPAIR, "l.state == ResourceState::online && «l.wanted» && l.founded", "true"))
mutant("repaired-for-ever", "repeated repairs never count as a failure",
       (REPAIR, "«r.recent.size() >= repairs_allowed»", "false"))
mutant("waiting-is-a-failure", "a missing precondition costs a restart",
       (HAPPENED, "if («!e.obstacle.empty()» && (lost || refused", "false"))
mutant("blocked-group-stays", "a blocked group stays beside a node that could run it",
       (WAITING, "bool const movable = «any» && owner", "false"))
mutant("no-ride-out", "a short loss of the carrier moves the group",
       (WAITING, "g.leave_at = «now.mono + g.spec->ride_out»;", "now.mono"))
mutant("obstacle-counts-as-failover", "a move away from an obstacle counts against the failover limit",
       (PLANNER, "if («leaves_for_obstacle(report, g)») leave_obstacle", "false"))
mutant("fails-over-to-a-blocked-node", "a group fails over to a node where it is blocked",
       (PLANNER, "|| «!can_run(g, seen, to)») return;", "false"))
mutant("no-back-off", "failovers beyond the default limit are not delayed",
       (POLICY, "«next_failover_ms(group, decision) <= wall_ms»", "next_failover_ms(group, decision) != no_more_failovers"))
