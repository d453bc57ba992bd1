"""Mutants of core/reconciler: starts, stops, restarts, waiting and repair."""
from rules.listing import mutant

RECONCILER = "reconciler.cpp"
HAPPENED = "reconciler_events.cpp"
REPORTED = "reconciler_report.cpp"
WARM = "warm.cpp"
AHEAD = "reconciler_warm.cpp"
WAITING = "reconciler_waiting.cpp"
REPAIR = "reconciler_repair.cpp"

# ---- the stop mark -----------------------------------------------------------------------------------------------------------------

mutant("stop-mark-while-not-found-out", "A resource whose state has not been probed yet is considered stopped.",
       (REPORTED, "[](Local const* l) { return «active(l->state)» || !is_idle(*l); }),", "l->state == ResourceState::online"))

# ---- moves, starts and stops -------------------------------------------------------------------------------------------------------------

mutant("started-while-draining", "A group is started although the decision says that the group must stop for a move.",
       (RECONCILER, "if (!owns(g.name, *d) || «d->draining_to.value_or(self_) != self_» || !d->wanted_online) return false;", "false"))
mutant("unknown-reported-as-stopped", "A resource whose state is unknown is reported as stopped.",
       (REPORTED, ".stopped = «l.state == ResourceState::offline» && is_idle(l),", "(l.state == ResourceState::offline || l.state == ResourceState::unknown)"))
mutant("started-while-something-ends", "A start requires only the permit, not a committed decision of the current term.",
       (RECONCILER, "!l.waits) && needs_met(l) && «rights.may_start» && now.mono >= l.restarts.start_after()", "rights.may_run"))
mutant("started-before-what-it-needs", "A resource is started before its dependencies are online.",
       (RECONCILER, "!l.waits) && «needs_met(l)» && rights.may_start", "true"))
mutant("stopped-under-its-dependents", "A resource is stopped before the resources that depend on it.",
       (RECONCILER, "if (!(l.wanted && l.founded) && «dependents_stopped(l)» && !outlives(l)) act", "true"))
mutant("chain-looks-one-down", "A failure at the bottom of a dependency chain affects only the direct dependents.",
       (RECONCILER, "(«n.founded» && (n.state == ResourceState::online || n.state", "true"))

# ---- what can't be stopped -----------------------------------------------------------------------------------------------------

mutant("killed-in-vain-counts-as-stopped", "A resource that survived a kill is considered offline.",
       (HAPPENED, "kind == ActionKind::kill)) {\n        if («e.state == ResourceState::offline») {", "e.state == ResourceState::offline || kind == ActionKind::kill"))

# ---- another configuration while the cluster runs -------------------------------------------------------------------------------

mutant("way-not-made", "Resources that a new configuration removes or replaces are not taken offline.",
       (RECONCILER, "!d->held_offline.contains(l->spec->name) && «!making_way.contains(l->spec->name)» &&", "true"))
mutant("started-in-maintenance", "An offline resource is started although its group is in maintenance.",
       (RECONCILER, "if («l.hands_off») return look_only(now, l, out);", "false"))
mutant("fails-over-in-maintenance", "A failure during maintenance is counted as a normal failure.",
       (HAPPENED, "if («!l.wanted || l.hands_off» || l.warm.staying() || !l.founded) return;", "!l.wanted"))
mutant("started-under-what-stands", "A resource is started again before its dependents from the previous run have stopped.",
       (RECONCILER, "now.mono >= l.restarts.start_after() && «!bears_what_is_to_go(l)») l.start_due", "true"))
mutant("blamed-for-its-ground", "A failure is counted against a resource although one of its dependencies caused the failure.",
       (HAPPENED, "l.warm.staying() || «!l.founded») return;", "false"))
mutant("killed-in-vain-for-ever", "A resource that survived a kill is still considered unstoppable after it has recovered.",
       (RECONCILER, "if («s == ResourceState::online || s == ResourceState::offline») l.attempts.forget_failed_stops();", "false"))
mutant("warm-group-started-again",
       "The old owner restarts stopped resources while it waits for a warm resource to start on the next owner.",
       (RECONCILER, "else if (stays && «serves») l->warm.stay_for_peer();", "true"),
       (AHEAD, "now.mono >= g.stays_until || «!std::all_of(g.members.begin(), g.members.end(), serves)») g.stays_until", "false"))
mutant("warm-not-waited-for", "A moving group is stopped before its warm resources are online on the next owner.",
       (AHEAD, "bool const ready = «rights.joined && rights.peer && known && !prepares && warmed_up(*g.spec, report(), *rights.peer)»;",
        "true"))
mutant("failed-warm-start-ignored", "The owner stops a group although its warm start has failed on the next owner.",
       (AHEAD, "«!awaits_warm_starts(g, rights)»", "true"))
mutant("all-is-warm", "Every resource is treated as warm.",
       (WARM, "return («it != resource.attributes.end() && it->second == \"yes\"») ||", "true"))

# ---- a step costs what it touches ----------------------------------------------------------------------------------------------

mutant("changed-group-not-looked-at", "A node does not act on a new decision for a group until another event concerns that group.",
       (RECONCILER, "if («!both || was->second != is->second») agenda_.mark_changed(i)", "!both"))
mutant("all-not-looked-at", "A node does not check its groups again when it gains or loses the right to run or start resources.",
       (RECONCILER, "if («under != std::exchange(under_, under)») look_at_all();", "under.id != std::exchange(under_, under).id"))

# ---- a machine that stands still, and a peer that hears nothing of this node but heartbeats ----------------------------------------

mutant("unheard-waits-for-a-group", "Without a sync channel, a group waits forever for a group on the peer.",
       ("group_order.cpp", "if («rights.peer_unheard > longest»)", "false"))
mutant("unheard-starts-out-of-order", "Without a sync channel, a group does not wait for the start of a group on the peer.",
       ("group_order.cpp", "longest += «longest_start(*groups_[*i].spec)»;", "Duration{0}"))
mutant("waits-for-what-the-peer-cant-kill", "A group waits forever for another group that has an unkillable resource on the peer.",
       ("group_order.cpp", "&& «outlives_kills(first, *rights.peer)»)", "false"))
mutant("waits-for-what-cant-be-killed", "A group waits forever for another group that has an unkillable resource on the same node.",
       ("group_order.cpp", "&& «glances_[place].sum.unstoppable != 0»)", "false"))

# ---- waiting, repair in place and back-off ---------------------------------------------------------------------------

mutant("repaired-without-the-right", "A repair starts without a permit or a committed decision.",
       (REPAIR, "if («!rights.may_start» || now.mono < l.repair.due", "false"))
mutant("repaired-while-it-moves", "A repair continues although the group should no longer run on the node.",
       (REPAIR, "l.state == ResourceState::online && «l.wanted» && l.founded", "true"))
mutant("repaired-for-ever", "Repeated repairs are never counted as a failure.",
       (REPAIR, "«r.recent.size() >= repairs_allowed»", "false"))
mutant("waiting-is-a-failure", "A missing precondition counts against the restart limit.",
       (HAPPENED, "if («!e.obstacle.empty()» && (lost || refused", "false"))
mutant("blocked-group-stays", "A group with a missing precondition stays on its node although the peer could run the group.",
       (WAITING, "bool const movable = «any» && owner", "false"))
mutant("no-ride-out", "A short loss of the network carrier moves the group.",
       (WAITING, "g.leave_at = «now.mono + g.spec->ride_out»;", "now.mono"))
