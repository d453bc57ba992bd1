"""Mutants of core/placement: owners, failover, failback and commands."""
from rules.listing import mutant

PLANNER = "planner.cpp"
COMMANDS = "commands.cpp"
POLICY = "failover_policy.cpp"

# ---- terms and arbitration -------------------------------------------------------------------------------------------

mutant("terms-without-parity", "both nodes may choose the same term",
       ("ids.hpp", "return «leader_of(next) == n ? next : next + 1»;", "(static_cast<void>(n), next)"),
       ("ids.hpp", "«constexpr Term next_term»", "inline Term next_term"))

# ---- takeover --------------------------------------------------------------------------------------------------------

mutant("takeover-at-once", "the planner takes over as soon as it is alone",
       (PLANNER, "if (!able(g, self) || !(let_go || «permits_are_over(g)»)) return;", "true"))

# ---- moves, starts and stops -----------------------------------------------------------------------------------------

mutant("called-off-after-it-was-let-go", "a group is given back to its owner though it may have begun at the next one",
       (PLANNER, "&& «may_stay(g, seen)») return call_off", "true"))
mutant("report-of-an-older-decision-counts", "a drained report of an older decision counts",
       (PLANNER, "if (!r || «r->under != plan_.next.id» || !all_stopped(g, *r)) return;", "false"))
mutant("moved-before-it-stopped", "a group is given to the other node before it is reported offline",
       (PLANNER, "r->under != plan_.next.id || «!all_stopped(g, *r)») return;", "false"))
mutant("fails-back-into-a-dead-network", "a group goes home though its addresses can't be reached there",
       (PLANNER, "peer_ready(g, to) && «can_run(g, seen, to)» && view_", "true"))
mutant("stays-with-an-old-copy",
       "a group stays where the copy of its mirrored disk is old, though the other node has the newer one",
       (PLANNER,
        "std::string const* const mirror = «old_copy(g, decision(), owner)»",
        "nullptr"))
mutant("placed-together-for-good", "groups to be kept apart that were placed on the only node that was up stay there",
       (PLANNER, "owner != *g.preferred : «kept_apart(g) && !able(g, other(owner))»;", "false"))

# ---- fencing ---------------------------------------------------------------------------------------------------------

mutant("fence-not-waited-for", "what doesn't end by itself is taken from a lost node by time alone",
       (PLANNER, "return view.may_take_over && «(!waits_for_fence(g) || view.peer_stopped)»;", "true"))

# ---- mirrored disks --------------------------------------------------------------------------------------------------

mutant("old-copy-is-used", "a group is taken over, or moved, to a node whose copy of its mirrored disk is old",
       ("mirrors.cpp", "if («old.node == n» && has_mirror", "false"))
mutant("late-word-makes-an-old-copy-new", "that a copy had caught up withdraws also the mark of a later separation",
       (COMMANDS, "old == d_.old_copies.end() || «old->second.mark != c_.to») return nothing", "false"))

# ---- a worker that goes on, a disk that was put in, and policy -------------------------------------------------------

mutant("failback-to-a-node-that-flaps", "a node that is lost again and again is given its groups back each time",
       (PLANNER, "&& «!flaps(decision(), to, view_.now.wall_ms)») {", "true"))
mutant("paused-node-is-given-groups", "a paused node is given groups",
       (PLANNER, "possible_now(g, decision(), n) && «!paused(n)» && !leaving(n)", "true"))
mutant("no-failover-limit", "a group fails over as often as it fails",
       (PLANNER, "if («!may_fail_over(g, seen, report, view_.now.wall_ms)» ||", "false"))
mutant("failed-there-sent-home", "failback sends a group to where it has just failed",
       (PLANNER, "«!failed_there(seen, to)» && !flaps(", "true"))

# ---- another configuration while the cluster runs --------------------------------------------------------------------

mutant("confirmed-and-taken-back", "a configuration is taken back though it was confirmed",
       (COMMANDS, "«d_.unconfirmed = {};»\n        return changed();", ";"))
mutant("maintenance-survives-a-takeover", "a group stays in maintenance when its node is lost, so that nobody starts it",
       (PLANNER, "«end_maintenance(g, d, reasons::maintenance_interrupted(g.name, reason_for(cause)));»", ";"))
mutant("called-off-and-counted",
       "a failover that came to nothing counts against the limit",
       (PLANNER,
        "if («drains_for_last_failover(d)») d.failovers.pop_back();",
        "false"))

# ---- a step costs what it touches ------------------------------------------------------------------------------------

mutant("change-of-any-report", "what is new in a report is taken for what is new since an older one",
       ("report.cpp", "report.incarnation != n.incarnation || «report.sequence != change.after») return false;", "false"))
mutant("settled-whatever-is-said", "the leader doesn't plan again when a node reports something new",
       (PLANNER, "decision == decision_ && «seen(view) == seen_»;", "true"))
mutant("settled-for-good", "the leader doesn't plan again when something's time is over",
       (PLANNER, "«view.now.wall_ms / 1000», view.networks, {}};", "0"))

# ---- waiting, repair in place and back-off ---------------------------------------------------------------------------

mutant("obstacle-counts-as-failover", "a move away from an obstacle counts against the failover limit",
       (PLANNER, "if («leaves_for_obstacle(report, g)») leave_obstacle", "false"))
mutant("fails-over-to-a-blocked-node", "a group fails over to a node where it is blocked",
       (PLANNER, "|| «!can_run(g, seen, to)») return;", "false"))
mutant("no-back-off", "failovers beyond the default limit are not delayed",
       (POLICY, "«next_failover_ms(group, decision) <= wall_ms»", "next_failover_ms(group, decision) != no_more_failovers"))
