"""A configuration that changes, steps that look at a part only, and nodes that stand still or are hindered."""
from rules.listing import ADOPTION, AHEAD, ARBITRATION, CHANGE, COMMANDS, DEPARTURE, HAPPENED, LEADING, MEMBERSHIP, NODE, PLANNER, RECONCILER, REJOIN, REPLICATION, WARM, mutant

# ---- another configuration while the cluster runs -------------------------------------------------------------------------------

mutant("way-not-made", "what a new configuration drops or replaces is not taken offline for it",
       (RECONCILER, "!d->held_offline.contains(l->spec->name) && «!making_way.contains(l->spec->name)»;", "true"))
mutant("way-not-waited-for", "a new configuration is decided before what makes way for it is offline",
       (CHANGE, "base->making_way != change->making_way || «!way_is_free(view, *base)») return", "false"))
mutant("way-free-by-an-older-report", "a report under an older decision says that the way is free",
       (CHANGE, "if (!r || «r->under != base.id») return false;", "false"))
mutant("way-free-of-a-lost-node", "what a lost node runs makes way at once, not when its permits are over",
       (CHANGE, "if («!view.may_take_over» || std::any_of(base.making_way", "false"))
mutant("gone-over-while-something-runs", "a node goes over to a configuration while it still runs what that drops",
       (ADOPTION, "emergency || «!reconciler.quiet(making_way)») return;", "false"))
mutant("planned-by-the-old-configuration", "a leader plans by the configuration it went over to, not by that of the decision it goes on from",
       (NODE, "return PlanView{«base && base->config ? base->config->spec : spec()», known_reports()", "spec()"))
mutant("stale-change-kept", "what a lost leader had begun to change is never called off",
       (CHANGE, "if (change || «d.making_way.empty()») return false;", "true"))
mutant("held-forgotten-in-another-group", "an operator's word on a resource is forgotten when that goes to another group",
       (CHANGE, "if («!moves || (from->second.wanted_online && !from->second.held_offline.contains(r.name))») continue;", "true"))

mutant("compared-with-what-counts", "a second change in one draft is compared with the configuration that counts, not with the one that the draft decides",
       (CHANGE, "ConfigChange const difference = compare(«d.config->spec», c.config->spec);", "view.spec"))
mutant("confirmed-by-nobody", "a configuration on trial stays though nobody confirmed it",
       (CHANGE, "if («now.mono < revert_at») return;\n    revert_at", "true"))
mutant("confirmed-and-taken-back", "a configuration is taken back though it was confirmed",
       (COMMANDS, "«d_.unconfirmed = {};»\n        return changed();", ";"))
mutant("trial-outlives-another-apply", "a configuration applied meanwhile is taken back for the one before it that was on trial",
       (CHANGE, "«d.unconfirmed = {};»\n    if (c.confirm_ms > 0)", ";"))
mutant("started-in-maintenance", "what is offline in maintenance is started as ever",
       (RECONCILER, "if («l.hands_off») return look_only(now, l, out);", "false"))
mutant("maintenance-survives-a-takeover", "a group stays in maintenance when its node is lost, so that nobody starts it",
       (PLANNER, "«end_maintenance(g, d, name(from) + \" is gone\");»", ";"))
mutant("fails-over-in-maintenance", "what fails in maintenance counts as a failure",
       (HAPPENED, "if («!l.wanted || l.hands_off» || l.stays || !l.founded) return;", "!l.wanted"))

mutant("taken-over-stopped-in-order", "a node that was paused while the other took over stops what it had in order, and slowly",
       (ADOPTION, "if («!was || !is || emergency || !reconciler.anything_may_be_here()») return;", "true"))
mutant("taken-over-and-not-found-out", "a worker that goes on forgets that the one before it may have started something",
       (NODE, "«reconciler.goes_on();»\n        entitled", ";"))
mutant("taken-over-and-another-incarnation", "a worker that begins anew under a guard that goes on forgets that the one before it may have started something",
       (NODE, "} else if («start.permit_before > now.mono») {", "false"))
mutant("given-to-who-starts-nothing", "a node that can start nothing, for something that was killed is still there, is given groups",
       (NODE, "leaving, «giving_up || unproven»)) return;", "giving_up"))
mutant("started-under-what-stands", "what is offline is started while something still stands on an earlier run of it",
       (RECONCILER, "now.mono >= l.start_after && «!bears_what_is_to_go(l)») act(", "true"))
mutant("blamed-for-its-ground", "what fails because something it needs did counts as a failure of its own",
       (HAPPENED, "l.stays || «!l.founded») return;", "false"))
mutant("killed-in-vain-for-ever", "what couldn't be killed, and runs well again, still counts as what can't be stopped",
       (RECONCILER, "if («s == ResourceState::online || s == ResourceState::offline») l.kills = 0;", "false"))
mutant("called-off-and-counted", "a failover that came to nothing counts against the limit",
       (PLANNER, "if («!d.failovers.empty() && d.cause.starts_with(failed_on(d.failovers.back()))») d.failovers.pop_back();", "false"))
mutant("taken-over-amid-a-move", "a node that was paused while a group was to move away goes on to stop it slowly, though the other took it over",
       (ADOPTION, "bool const taken = «old != was->groups.end()» &&", "old != was->groups.end() && !old->second.draining_to"))
mutant("warm-taken-for-two-owners", "a node stops everything because the other took over what may run on both",
       (ADOPTION, "return «!is_warm(r)» && reconciler.may_be_running", "true"))
mutant("warm-group-started-again", "a node that waits for what is warm to start on the next owner starts again what has stopped meanwhile",
       (RECONCILER, "l->stays = stays && «(l->state == ResourceState::online || l->state == ResourceState::unknown)»;", "true"),
       (AHEAD, "now.mono >= g.stays_until || «!std::all_of(g.members.begin(), g.members.end(), serves)») g.stays_until", "false"))
mutant("warm-not-waited-for", "a group that moves is stopped before what is warm of it runs on the next owner",
       (AHEAD, "bool const ready = «rights.joined && rights.peer && known && warmed_up(*g.spec, report_, *rights.peer)»;", "true"))
mutant("all-is-warm", "everything is taken for warm",
       (WARM, "return «it != resource.attributes.end() && it->second == \"yes\"»;", "true"))
mutant("change-that-went-under", "the leader waits on for a change whose decision went under with its term",
       (CHANGE, "if («base->making_way != change->making_way») return drop_change(", "false"))
mutant("change-beside-a-lost-node", "what a lost node may still run, though its permit is over, is dropped or replaced all the same",
       (CHANGE, "return «!view.joined && !view.peer_stopped && had_it && waits_for_fence(group)»;", "false"))
mutant("taken-over-and-worker-died", "a worker that goes on doesn't look whether the other node took over between what the one before it acted on and what it stored",
       (ADOPTION, "if («entitlement(*stored).what == entitled.what») return;", "true"))
mutant("entitled-by-what-isn't-acted-on", "what its successor may find here is told by a decision that the worker hasn't gone over to",
       (ADOPTION, "if (emergency || !acting || «acting->config->hash != config->hash» || entitled_by == acting) return;", "false"))
mutant("decides-below-a-later-term", "a node alone decides on top of what the other one decided in a later term",
       (REPLICATION, "if («e.newest && e.newest->id.term > leading_» && !membership.forced())", "false"))

# ---- a step costs what it touches ----------------------------------------------------------------------------------------------

mutant("changed-group-not-looked-at", "what a new decision says of a group isn't looked at before something else happens there",
       (RECONCILER, "if («!both || was->second != is->second») due_.insert(i)", "!both"))
mutant("all-not-looked-at", "groups aren't looked at when this node may, or may no longer, run or start things",
       (RECONCILER, "if («under != std::exchange(under_, under)») look_at_all();", "under.id != std::exchange(under_, under).id"))
mutant("change-of-any-report", "what is new in a report is taken for what is new since an older one",
       ("report.cpp", "report.incarnation != n.incarnation || «report.sequence != change.after») return false;", "false"))
mutant("settled-whatever-is-said", "the leader doesn't plan again when a node reports something new",
       (PLANNER, "decision == decision_ && «seen(view) == seen_»;", "true"))
mutant("settled-though-all-has-stopped", "the leader doesn't plan again when the last of a moving group has stopped",
       (LEADING, "«(moves && all_stopped(*named.at(group), report))»", "false"))
mutant("way-awaited-though-free", "the leader waits on for what has made way",
       (CHANGE, "return change && «std::any_of(view.reports.begin(), view.reports.end(), still_there)»;", "true"))
mutant("settled-for-good", "the leader doesn't plan again when something's time is over",
       (PLANNER, "«view.now.wall_ms / 1000», view.networks, {}};", "0"))

# ---- a machine that stands still, and a peer that hears nothing of this node but heartbeats ----------------------------------------

mutant("standstill-not-noticed", "a machine that was paused doesn't notice it by the peer's clock",
       (MEMBERSHIP, "if («lost == Duration{0}») return;", "true"))
mutant("standstill-by-the-receipt", "the peer's clock is taken to be ahead by what a packet that was late says",
       ("peer_clock.hpp", "Duration const most = «h.sent - h.echoed»;", "h.sent - h.now"))
mutant("rest-of-a-standstill-untold", "what shows last of a pause stays in the permit, where it is less than a heartbeat",
       ("peer_clock.hpp", "else if («known_ && !awake_» && least", "false"))
mutant("standstill-of-long-ago-counts", "a pause that shows only when the peer is heard again ends a permit that the disk gave since",
       (MEMBERSHIP, "if («permit_end_ - P() > std::max(last_echo_, newest_echoed_)») return void(doubted_at_", "false"))
mutant("echo-of-before-a-standstill-grants", "a grant that echoes what was sent before a pause counts from then, by the clock that stood still",
       (MEMBERSHIP, "h.echo.sent > now.mono || «h.echo.sent <= peer_clock_.asleep()») return;", "false"))
mutant("joins-with-what-was-taken-over", "a node that was paused joins a peer that was started again, and goes on with what that took over",
       (REJOIN, "if («permitted(now) && joined_with_ != peer_incarnation_» && peer_.newest.term", "false"))
mutant("joins-with-a-doubted-permit", "a node that was paused while the disk gave its permit joins the other one, and goes on with what that took over",
       (MEMBERSHIP, "if («permit_is_doubted(now)» && h.newest.term > around.newest.term)", "false"))
mutant("joined-with-whom-is-forgotten", "a worker that goes on takes whom the one before it heard last for the one whose permit it has",
       (MEMBERSHIP, "joined_with_ = «resume.role == Role::joined || resume.joined_with == 0» ? ", "true"))
mutant("found-takeover-ends-later", "a leader that reads that its groups were taken over stops them with its next decision only",
       (ADOPTION, "replication.base_unproven() && «found != found_before»", "false"))
mutant("unheard-goes-for-a-restart", "where only heartbeats pass, a node gives up its permit for a group that it is about to start again",
       (DEPARTURE, "if (on_its_way || «possible_there») failed", "(!runs && possible_now(g, d, peer()))"))
mutant("short-sessions-are-talk", "a sync channel that breaks as soon as it is used counts as one that stands",
       (NODE, "return sync_up && «brief_sessions < 3»;", "true"))
mutant("unheard-waits-though-heard", "a node that gave up its permit for want of talk stays away for a minute, though it is heard again",
       (DEPARTURE, "&& !(«unheard && talks()»);", "false"))
mutant("unheard-waits-for-an-answer", "where only heartbeats pass, what both have stored never counts",
       (REPLICATION, "!= Role::joined || «membership.around.can_talk» || id_of(stored_)", "true"))
mutant("any-heartbeat-commits", "where only heartbeats pass, a leader commits whatever the follower says it has stored",
       (REPLICATION, "sync::DecisionStored{term, «follower.newest»}", "id_of(stored_)"))
mutant("any-heartbeat-confirms", "where only heartbeats pass, a leader's new worker acts on what only its own store has",
       (REPLICATION, "if («follower.newest == id_of(acting_)») confirmed_", "true"))
mutant("unheard-begins-a-move", "where only heartbeats pass, a node stops what serves for a move that can't go on",
       (REPLICATION, "|| «needs_another(*stored_, *acting_)»)) return;", "false"))
mutant("unheard-cuts-a-stop-short", "where only heartbeats pass, a node gives up its permit while a moving group still stops in order",
       (DEPARTURE, "!runs && «!any_is(ResourceState::offline_pending)»;", "true"))
mutant("unheard-waits-for-a-group", "where only heartbeats pass, a group waits for ever for one on the other node",
       ("group_order.cpp", "if («rights.peer_unheard > longest»)", "false"))
mutant("unheard-starts-out-of-order", "where only heartbeats pass, a group gives one on the other node no time to start",
       ("group_order.cpp", "longest += «longest_start(*groups_[*i].spec)»;", "Duration{0}"))
mutant("own-slot-forgotten-at-a-join", "a node that can store nothing stays for a decision that the other one would find on the disk",
       (DEPARTURE, "in_own_slot = «membership.slot_settled()» ?", "false"))
mutant("gives-way-to-who-wont-claim", "a node gives up its permit for one that doesn't list the quorum disk",
       (DEPARTURE, "&& «theirs->stores[2] != membership.disk_id()»)", "false"))
mutant("goes-with-what-only-it-knows", "a node gives up its permit though only its own store holds a forced decision",
       (DEPARTURE, "return «!membership.around.hands_down»;", "true"))
mutant("hands-nothing-down", "a node that can store nothing stays for ever for a decision that it found in its store",
       (REPLICATION, "if («membership.around.hands_down» && membership.disk_votes()) return acting_;", "false"))
mutant("joined-hands-nothing-down", "a joined node's slot never names what it hands down",
       (ARBITRATION, "&& !«handing_down_due()»)", "false"))
mutant("says-it-stores-without-a-vote", "a node that doesn't list the quorum disk lets the other one go for it",
       (NODE, "else if («membership.disk_votes()») replication.prove();", "true"))
mutant("waits-for-what-the-peer-cant-kill", "a group waits for ever for one of which the other node can't kill something",
       ("group_order.cpp", "&& «outlives_kills(first, *rights.peer)»)", "false"))
mutant("waits-for-what-cant-be-killed", "a group waits for ever for one of which its own node can't kill something",
       ("group_order.cpp", "&& «glances_[place].sum.unstoppable != 0»)", "false"))
