"""Mutants of core/node: leading, adopting a decision, moves, configuration changes and stepping down."""
from rules.listing import mutant

NODE = "node.cpp"
LEADING = "node_leading.cpp"
ADOPTION = "node_adoption.cpp"
CHANGE = "node_change.cpp"
DEPARTURE = "node_departure.cpp"
MOVES = "node_moves.cpp"

# ---- the permit ----------------------------------------------------------------------------------------------------------------

mutant("worker-doesn't-stop-anything", "the worker forgets the emergency stop at permit end - K",
       (NODE, "bool const due = «end > long_ago» && now.mono", "false"))
mutant("runs-until-the-very-end", "resources are still started within the last K of the permit",
       (NODE, "return !emergency && now.mono < «membership.permit_end() - spec().timing.kill»;", "membership.permit_end()"))

# ---- the stop mark -----------------------------------------------------------------------------------------------------------------

mutant("leaves-without-a-mark", "a joined node that is stopped doesn't tell the disk so",
       (DEPARTURE, "if («!spec().quorum_disk || votes[at(Voter::quorum_disk)] == 0 || !membership.disk_answers(now)») {", "true"))

# ---- decisions -------------------------------------------------------------------------------------------------------------------------

mutant("found-decision-taken-for-committed", "a decision found in the store is acted on",
       (NODE, "acting && «replication.confirmed() && acting->id.term == membership.term()»;", "true"))
mutant("blank-disk-listed-again", "a blank disk is listed though the decision lists one",
       (LEADING, "if («listed[at(Voter::quorum_disk)] == 0» && (membership.disk_fresh()", "true"))

# ---- moves, starts and stops -------------------------------------------------------------------------------------------------------------

mutant("begun-before-it-is-let-go", "the next owner begins though something of the group is left where it was",
       (MOVES, "g == named.end() || «!all_stopped(*g->second, *r)») continue;", "false"))
mutant("begun-on-an-older-report", "the next owner begins on what the present one said under another decision",
       (MOVES, "acting->config->hash == config->hash && r && «r->under == acting->id»;", "true"))
mutant("begun-though-called-off", "the next owner, which leads, begins though it is about to decide that the group stays",
       (MOVES, "if («called_off(name, self())») peer_said.groups", "false"))
mutant("let-go-though-called-off", "the present owner, which leads, says that all is stopped though it is about to decide that the group stays",
       (MOVES, "return «binds» ? acting->id", "true"))
mutant("let-go-outlives-the-permit", "what the peer has let go of counts though this node's permit has ended since",
       (NODE, "if («!impl_->may_run(now)») impl_->forget_what_was_let_go();", "false"))
mutant("report-of-another-incarnation-counts", "a report of a predecessor counts",
       (NODE, "if (joined() && r && «r->incarnation == membership.peer_incarnation()») known", "true"))
mutant("moved-in-the-draft", "a report under the last decision counts for what the next one says",
       (LEADING, "if (changed) «d.id = next;»", ";"))
mutant("emergency-results-believed", "what a stop says counts while the emergency stop takes everything away",
       (NODE, "if («!emergency») reconciler.on_changed(now, e, out);", "true"))
mutant("leaves-while-running", "a node leaves while something runs on it",
       (DEPARTURE, "if (!leaving || left || emergency || «reconciler.anything_running()») return;", "false"))
mutant("confirmed-and-lost", "who confirms while the configuration is being taken back is told yes, and it goes on",
       (LEADING, "if («change && !taken_back_to.empty()» && change", "false"))
mutant("waits-for-a-new-disk-that-fails", "a node that goes on by itself lists a new disk that doesn't answer",
       (LEADING, "(membership.disk_fresh() && «membership.disk_answers(last)»)", "true"))
mutant("renewed-amid-the-emergency-stop", "a node that goes on by itself renews its permit in the last K, and takes for online what its guard has ended",
       (NODE, "if («impl_->membership.by_itself()») impl_->enforce_permit", "false"))

# ---- what can't be stopped -----------------------------------------------------------------------------------------------------

mutant("gives-up-but-keeps-its-permit", "a node that can't stop something says so, and keeps its permit",
       (DEPARTURE, "«membership.step_down(now, because, out);»", "static_cast<void>(because);"))
mutant("stuck-lets-nobody-in", "a node that can start nothing leaves the disk to one that has no vote",
       (NODE, "(«stored && membership.peer_view().heard_within(last, a.timing.suspect)» &&", "false"))
mutant("stays-though-it-can-store-nothing", "a node that can store nothing keeps a group offline which the other one could run",
       (DEPARTURE, "if («group.empty()») {", "true"))
mutant("goes-though-all-is-online", "a node that can store nothing gives up its permit though everything runs",
       (DEPARTURE, "possible_there && «!serves[0] && !serves[1]» && !stays", "true"))

# ---- a worker that goes on, a disk that was put in, and policy ------------------------------------------------------------------

mutant("goes-on-without-deciding-anew", "a leader whose worker goes on takes what it stored for committed",
       (LEADING, "changed = «replication.base_unproven()»;", "false"), (LEADING, "base_now && «!replication.base_unproven()» && queue", "true"))
mutant("fresh-disk-left-alone", "a joined pair lets a fresh disk be, so that a node could found the cluster anew on it",
       (NODE, "a.seed_disk = spec().quorum_disk.has_value() && «(replication.new_cluster() || (membership.disk_fresh() && votes && !replaces_another(membership.disk_id())))»;", "replication.new_cluster()"))
mutant("vote-and-disk-in-one-decision", "a node that leaves takes the disk's vote away by the same decision as its own",
       (LEADING, "if (replication.base() && («listed != base» || replication.base_unproven())) return listed;", "(!leaver && listed != base)"))
mutant("disk-replaced-in-one-decision", "another quorum disk gets the vote of the one before by the same decision that takes it away",
       (LEADING, "else if (another_disk_is_there(listed[at(Voter::quorum_disk)])) «listed[at(Voter::quorum_disk)] = 0;»", "listed[at(Voter::quorum_disk)] = membership.disk_id();"))
mutant("disk-listed-on-what-was-found", "another quorum disk gets the vote on top of a decision that may be stored on one node only",
       (LEADING, "if (replication.base() && «(listed != base || replication.base_unproven())») return listed;", "listed != base"))
mutant("nothing-left-isn't-told", "a worker that goes on tells guard and gate only of a permit that is left",
       (NODE, "if («!std::exchange(impl_->permit_told, true)») {\n        out.push_back(effect::Permit", "!std::exchange(impl_->permit_told, true) && impl_->membership.permitted(now)"))
mutant("offline-does-not-last", "an operator's offline is forgotten with the next decision of another leader",
       (LEADING, "changed = replication.base_unproven();\n    Decision d;\n    if (replication.base()) {\n        «d = *replication.base();»", "d = *replication.base(); if (replication.base_unproven()) for (auto& [n, g] : d.groups) g.wanted_online = true;"))

# ---- another configuration while the cluster runs -------------------------------------------------------------------------------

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
mutant("trial-outlives-another-apply", "a configuration applied meanwhile is taken back for the one before it that was on trial",
       (CHANGE, "«d.unconfirmed = {};»\n    if (c.confirm_ms > 0)", ";"))
mutant("taken-over-stopped-in-order", "a node that was paused while the other took over stops what it had in order, and slowly",
       (ADOPTION, "if («!was || !is || emergency || !reconciler.anything_may_be_here()») return;", "true"))
mutant("taken-over-and-not-found-out", "a worker that goes on forgets that the one before it may have started something",
       (NODE, "«reconciler.goes_on();»\n        entitled", ";"))
mutant("taken-over-and-another-incarnation", "a worker that begins anew under a guard that goes on forgets that the one before it may have started something",
       (NODE, "} else if («start.permit_before > now.mono») {", "false"))
mutant("given-to-who-starts-nothing", "a node that can start nothing, for something that was killed is still there, is given groups",
       (NODE, "leaving, «giving_up || unproven»)) return;", "giving_up"))
mutant("taken-over-amid-a-move", "a node that was paused while a group was to move away goes on to stop it slowly, though the other took it over",
       (ADOPTION, "bool const taken = «old != was->groups.end()» &&", "old != was->groups.end() && !old->second.draining_to"))
mutant("warm-taken-for-two-owners", "a node stops everything because the other took over what may run on both",
       (ADOPTION, "return «!is_warm(r)» && reconciler.may_be_running", "true"))
mutant("change-that-went-under", "the leader waits on for a change whose decision went under with its term",
       (CHANGE, "if («base->making_way != change->making_way») return drop_change(", "false"))
mutant("change-beside-a-lost-node", "what a lost node may still run, though its permit is over, is dropped or replaced all the same",
       (CHANGE, "return «!view.joined && !view.peer_stopped && had_it && waits_for_fence(group)»;", "false"))
mutant("taken-over-and-worker-died", "a worker that goes on doesn't look whether the other node took over between what the one before it acted on and what it stored",
       (ADOPTION, "if («entitlement(*stored).what == entitled.what») return;", "true"))
mutant("entitled-by-what-isn't-acted-on", "what its successor may find here is told by a decision that the worker hasn't gone over to",
       (ADOPTION, "if (emergency || !acting || «acting->config->hash != config->hash» || entitled_by == acting) return;", "false"))

# ---- a step costs what it touches ----------------------------------------------------------------------------------------------

mutant("settled-though-all-has-stopped", "the leader doesn't plan again when the last of a moving group has stopped",
       (LEADING, "«(moves && all_stopped(*named.at(group), report))»", "false"))
mutant("way-awaited-though-free", "the leader waits on for what has made way",
       (CHANGE, "return change && «std::any_of(view.reports.begin(), view.reports.end(), still_there)»;", "true"))

# ---- a machine that stands still, and a peer that hears nothing of this node but heartbeats ----------------------------------------

mutant("found-takeover-ends-later", "a leader that reads that its groups were taken over stops them with its next decision only",
       (ADOPTION, "replication.base_unproven() && «found != found_before»", "false"))
mutant("unheard-goes-for-a-restart", "where only heartbeats pass, a node gives up its permit for a group that it is about to start again",
       (DEPARTURE, "if (on_its_way || «possible_there») failed", "(!runs && possible_now(g, d, peer()))"))
mutant("short-sessions-are-talk", "a sync channel that breaks as soon as it is used counts as one that stands",
       (NODE, "return sync_up && «brief_sessions < 3»;", "true"))
mutant("unheard-waits-though-heard", "a node that gave up its permit for want of talk stays away for a minute, though it is heard again",
       (DEPARTURE, "&& !(«unheard && talks()»);", "false"))
mutant("unheard-cuts-a-stop-short", "where only heartbeats pass, a node gives up its permit while a moving group still stops in order",
       (DEPARTURE, "!runs && «!any_is(ResourceState::offline_pending)»;", "true"))
mutant("own-slot-forgotten-at-a-join", "a node that can store nothing stays for a decision that the other one would find on the disk",
       (DEPARTURE, "in_own_slot = «membership.slot_settled()» ?", "false"))
mutant("gives-way-to-who-wont-claim", "a node gives up its permit for one that doesn't list the quorum disk",
       (DEPARTURE, "&& «theirs->stores[at(Voter::quorum_disk)] != membership.disk_id()»)", "false"))
mutant("goes-with-what-only-it-knows", "a node gives up its permit though only its own store holds a forced decision",
       (DEPARTURE, "return «!membership.handing_down()»;", "true"))
mutant("says-it-stores-without-a-vote", "a node that doesn't list the quorum disk lets the other one go for it",
       (NODE, "else if («membership.disk_votes()») replication.prove();", "true"))
