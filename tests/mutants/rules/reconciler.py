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

mutant("stop-mark-while-not-found-out", "what isn't found out yet counts as not running",
       (REPORTED, "[](Local const* l) { return «active(l->state)» || !is_idle(*l); }),", "l->state == ResourceState::online"))

# ---- moves, starts and stops -------------------------------------------------------------------------------------------------------------

mutant("started-while-draining", "a group is started though its decision says draining",
       (RECONCILER, "if (!owns(g.name, *d) || «d->draining_to.value_or(self_) != self_» || !d->wanted_online) return false;", "false"))
mutant("unknown-reported-as-stopped", "a resource whose state isn't known is reported as stopped",
       (REPORTED, ".stopped = «l.state == ResourceState::offline» && is_idle(l),", "(l.state == ResourceState::offline || l.state == ResourceState::unknown)"))
mutant("started-while-something-ends", "a start asks only for the permit, not for a committed decision of this term",
       (RECONCILER, "!l.waits) && needs_met(l) && «rights.may_start» && now.mono >= l.restarts.start_after()", "rights.may_run"))
mutant("started-before-what-it-needs", "a resource is started before what it depends on is online",
       (RECONCILER, "!l.waits) && «needs_met(l)» && rights.may_start", "true"))
mutant("stopped-under-its-dependents", "a resource is stopped before what depends on it",
       (RECONCILER, "if (!(l.wanted && l.founded) && «dependents_stopped(l)» && !outlives(l)) act", "true"))
mutant("chain-looks-one-down", "what fails at the bottom of a chain moves only what rests on it directly",
       (RECONCILER, "(«n.founded» && (n.state == ResourceState::online || n.state", "true"))

# ---- what can't be stopped -----------------------------------------------------------------------------------------------------

mutant("killed-in-vain-counts-as-stopped", "what was killed and is still there counts as offline",
       (HAPPENED, "if («e.state == ResourceState::offline») {\n            l.attempts.forget_failed_stops();", "e.state == ResourceState::offline || kind == ActionKind::kill"))

# ---- another configuration while the cluster runs -------------------------------------------------------------------------------

mutant("way-not-made", "what a new configuration drops or replaces is not taken offline for it",
       (RECONCILER, "!d->held_offline.contains(l->spec->name) && «!making_way.contains(l->spec->name)»;", "true"))
mutant("started-in-maintenance", "what is offline in maintenance is started as ever",
       (RECONCILER, "if («l.hands_off») return look_only(now, l, out);", "false"))
mutant("fails-over-in-maintenance", "what fails in maintenance counts as a failure",
       (HAPPENED, "if («!l.wanted || l.hands_off» || l.warm.staying() || !l.founded) return;", "!l.wanted"))
mutant("started-under-what-stands", "what is offline is started while something still stands on an earlier run of it",
       (RECONCILER, "now.mono >= l.restarts.start_after() && «!bears_what_is_to_go(l)») l.start_due", "true"))
mutant("blamed-for-its-ground", "what fails because something it needs did counts as a failure of its own",
       (HAPPENED, "l.warm.staying() || «!l.founded») return;", "false"))
mutant("killed-in-vain-for-ever", "what couldn't be killed, and runs well again, still counts as what can't be stopped",
       (RECONCILER, "if («s == ResourceState::online || s == ResourceState::offline») l.attempts.forget_failed_stops();", "false"))
mutant("warm-group-started-again", "a node that waits for what is warm to start on the next owner starts again what has stopped meanwhile",
       (RECONCILER, "else if (stays && «serves») l->warm.stay_for_peer();", "true"),
       (AHEAD, "now.mono >= g.stays_until || «!std::all_of(g.members.begin(), g.members.end(), serves)») g.stays_until", "false"))
mutant("warm-not-waited-for", "a group that moves is stopped before what is warm of it runs on the next owner",
       (AHEAD, "bool const ready = «rights.joined && rights.peer && known && warmed_up(*g.spec, report(), *rights.peer)»;", "true"))
mutant("all-is-warm", "everything is taken for warm",
       (WARM, "return («it != resource.attributes.end() && it->second == \"yes\"») ||", "true"))

# ---- a step costs what it touches ----------------------------------------------------------------------------------------------

mutant("changed-group-not-looked-at", "what a new decision says of a group isn't looked at before something else happens there",
       (RECONCILER, "if («!both || was->second != is->second») agenda_.mark_changed(i)", "!both"))
mutant("all-not-looked-at", "groups aren't looked at when this node may, or may no longer, run or start things",
       (RECONCILER, "if («under != std::exchange(under_, under)») look_at_all();", "under.id != std::exchange(under_, under).id"))

# ---- a machine that stands still, and a peer that hears nothing of this node but heartbeats ----------------------------------------

mutant("unheard-waits-for-a-group", "where only heartbeats pass, a group waits for ever for one on the other node",
       ("group_order.cpp", "if («rights.peer_unheard > longest»)", "false"))
mutant("unheard-starts-out-of-order", "where only heartbeats pass, a group gives one on the other node no time to start",
       ("group_order.cpp", "longest += «longest_start(*groups_[*i].spec)»;", "Duration{0}"))
mutant("waits-for-what-the-peer-cant-kill", "a group waits for ever for one of which the other node can't kill something",
       ("group_order.cpp", "&& «outlives_kills(first, *rights.peer)»)", "false"))
mutant("waits-for-what-cant-be-killed", "a group waits for ever for one of which its own node can't kill something",
       ("group_order.cpp", "&& «glances_[place].sum.unstoppable != 0»)", "false"))

# ---- waiting, repair in place and back-off ---------------------------------------------------------------------------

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
