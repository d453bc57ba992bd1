"""Mutants of core/placement: owners, failover, failback and commands."""
from rules.listing import mutant

PLANNER = "planner.cpp"
COMMANDS = "commands.cpp"
POLICY = "failover_policy.cpp"

# ---- terms and arbitration -------------------------------------------------------------------------------------------

mutant("terms-without-parity", "Both nodes may choose the same term.",
       ("ids.hpp", "return «leader_of(next) == n ? next : next + 1»;", "(static_cast<void>(n), next)"),
       ("ids.hpp", "«constexpr Term next_term»", "inline Term next_term"))

# ---- takeover --------------------------------------------------------------------------------------------------------

mutant("takeover-at-once", "The planner takes over the peer's groups as soon as its node is alone.",
       (PLANNER, "if (!able(g, self) || !(let_go || «permits_are_over(g)»)) return;", "true"))

# ---- moves, starts and stops -----------------------------------------------------------------------------------------

mutant("called-off-after-it-was-let-go", "A move is cancelled although the next owner may have started the group.",
       (PLANNER, "&& «may_stay(g, seen)») return call_off", "true"))
mutant("report-of-an-older-decision-counts",
       "A report under an older decision is accepted as proof that a moving group has stopped.",
       (PLANNER, "if (!r || «r->under != plan_.next.id» || !all_stopped(g, *r)) return;", "false"))
mutant("moved-before-it-stopped", "A group is assigned to the other node before the owner reports the group offline.",
       (PLANNER, "r->under != plan_.next.id || «!all_stopped(g, *r)») return;", "false"))
mutant("fails-back-into-a-dead-network", "A group fails back to a node on which the group's addresses are unreachable.",
       (PLANNER, "peer_ready(g, to) && «can_run(g, seen, to)» && view_", "true"))
mutant("stays-with-an-old-copy",
       "A group stays on the node with the outdated DRBD replica, although the peer has the newer replica.",
       (PLANNER,
        "std::string const* const mirror = «old_copy(g, decision(), owner)»",
        "nullptr"))
mutant("placed-together-for-good", "Groups that should be kept apart stay on one node after the second node returns.",
       (PLANNER, "owner != *g.preferred : «kept_apart(g) && !able(g, other(owner))»;", "false"))

# ---- fencing ---------------------------------------------------------------------------------------------------------

mutant("fence-not-waited-for", "A resource that needs fencing is taken over as soon as the lost node's permit has expired.",
       (PLANNER, "return view.may_take_over && «(!waits_for_fence(g) || view.peer_stopped)»;", "true"))

# ---- mirrored disks --------------------------------------------------------------------------------------------------

mutant("old-copy-is-used", "A group is assigned to a node whose DRBD replica is outdated.",
       ("mirrors.cpp", "if («old.node == n» && marked_resource", "false"))
mutant("late-word-makes-an-old-copy-new",
       "A late report that a replica has caught up also clears the mark of a later disconnection.",
       (COMMANDS, "old == d_.old_copies.end() || «old->second.mark != c_.to») return nothing", "false"))

# ---- a worker that goes on, a disk that was put in, and policy -------------------------------------------------------

mutant("failback-to-a-node-that-flaps", "Groups fail back each time to a node that is lost repeatedly.",
       (PLANNER, "&& «!flaps(decision(), to, view_.now.wall_ms)») {", "true"))
mutant("paused-node-is-given-groups", "Groups are assigned to a paused node.",
       (PLANNER, "possible_now(g, decision(), n) && «!paused(n)» && !leaving(n)", "true"))
mutant("no-failover-limit", "The failover limit is ignored.",
       (PLANNER, "if («!may_fail_over(g, seen, report, view_.now.wall_ms)» ||", "false"))
mutant("failed-there-sent-home", "A group fails back to the node on which the group has just failed.",
       (PLANNER, "«!failed_there(g, to)» && !flaps(", "true"))

# ---- another configuration while the cluster runs --------------------------------------------------------------------

mutant("confirmed-and-taken-back", "A configuration is rolled back although it was confirmed.",
       (COMMANDS, "«d_.unconfirmed = {};»\n        return changed();", ";"))
mutant("maintenance-survives-a-takeover", "A group stays in maintenance when its owner is lost, so no node starts the group.",
       (PLANNER, "«end_maintenance(g, d, reasons::maintenance_interrupted(g.name, reason_for(cause)));»", ";"))
mutant("called-off-and-counted",
       "A cancelled failover counts against the failover limit.",
       (PLANNER,
        "if («drains_for_last_failover(d)») d.failovers.pop_back();",
        "false"))

# ---- a step costs what it touches ------------------------------------------------------------------------------------

mutant("change-of-any-report", "An incremental report is applied to a report that is not its base.",
       ("report.cpp", "report.incarnation != n.incarnation || «report.sequence != change.after») return false;", "false"))
mutant("settled-whatever-is-said", "The leader does not plan again when a node reports a change.",
       (PLANNER, "decision == decision_ && «seen(view) == seen_»;", "true"))
mutant("settled-for-good", "The leader does not plan again when a waiting time ends.",
       (PLANNER, "«view.now.wall_ms / 1000», view.networks, {}};", "0"))

# ---- waiting, repair in place and back-off ---------------------------------------------------------------------------

mutant("obstacle-counts-as-failover", "A move because of a missing precondition counts against the failover limit.",
       (PLANNER, "if («leaves_for_obstacle(report, g)») leave_obstacle", "false"))
mutant("fails-over-to-a-blocked-node", "A group fails over to a node on which a precondition of the group is missing.",
       (PLANNER, "|| «!can_run(g, seen, to)») return;", "false"))
mutant("no-back-off", "Failovers beyond the default limit are not delayed.",
       (POLICY, "«next_failover_ms(group, decision) <= wall_ms»", "next_failover_ms(group, decision) != no_more_failovers"))
