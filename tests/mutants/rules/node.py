"""Mutants of core/node: leading, adopting a decision, moves, configuration changes and stepping down."""
from rules.listing import mutant

NODE = "node.cpp"
ADOPTION = "node_adoption.cpp"
VIEW = "node_view.cpp"
LEADER = "leader.cpp"
VOTES = "vote_list.cpp"
CHANGE = "reconfiguration.cpp"
HANDOVER = "handover.cpp"
LEAVE = "clean_leave.cpp"
STEP_DOWN = "step_down.cpp"
STRANDED = "stranded_groups.cpp"

# ---- the permit ----------------------------------------------------------------------------------------------------------------

mutant("worker-doesn't-stop-anything", "The worker does not order the emergency stop K before the permit expires.",
       (NODE, "bool const due = «end > long_ago» && now.mono", "false"))
mutant("runs-until-the-very-end", "Resources are still started less than K before the permit expires.",
       (VIEW, "now.mono < «membership.permit_end() - membership.surroundings().timing.kill»;", "membership.permit_end()"))

# ---- the stop mark -----------------------------------------------------------------------------------------------------------------

mutant("leaves-without-a-mark", "A joined node that is stopped cleanly writes no stop mark.",
       (LEAVE, "if («!disk_votes || !membership_.disk_answers(node_.now)») return finish", "true"))

# ---- decisions -------------------------------------------------------------------------------------------------------------------------

mutant("found-decision-taken-for-committed", "A node acts on a decision that it merely found in its store.",
       (VIEW, "acting && «replication.confirmed() && acting->id.term == membership.term()»;", "true"))
mutant("blank-disk-listed-again", "An empty quorum disk gets a vote although the decision already lists a disk.",
       (VOTES, "if («listed == 0» && (membership.disk_fresh()", "true"))

# ---- moves, starts and stops -------------------------------------------------------------------------------------------------------------

mutant("begun-before-it-is-let-go",
       "The next owner starts a group although a resource of the group is still active on the old owner.",
       (HANDOVER, "|| «!is_stopped(name, *report)») continue;", "!node_.groups.contains(name)"))
mutant("begun-on-an-older-report",
       "The next owner starts a group because of a report that the old owner made under another decision.",
       (HANDOVER, "|| «report->under != acting.id») return;", "false"))
mutant("begun-though-called-off", "The next owner starts a group although, as the leader, it is about to cancel the move.",
       (HANDOVER, "= «is_being_cancelled(name, node_.self())» ?", "false"))
mutant("let-go-though-called-off", "The old owner releases a group although, as the leader, it is about to cancel the move.",
       (HANDOVER, "return «may_release» ? acting", "true"))
mutant("let-go-outlives-the-permit", "The peer's release of a group stays valid after this node's permit has expired.",
       (NODE, "if («!impl_->view.may_run()») impl_->handover.forget_peer_releases();", "false"))
mutant("report-of-another-incarnation-counts", "A report from the peer's previous incarnation is accepted.",
       (VIEW, "peer_report && «peer_report->incarnation == membership.peer_incarnation()») known", "true"))
mutant("moved-in-the-draft", "A report under the previous decision is accepted for the draft of the next decision.",
       (LEADER, "if (draft.changed) «draft.decision.id = next;»", ";"))
mutant("emergency-results-believed", "A driver's results are trusted while an emergency stop is in progress.",
       (NODE, "if («!emergency.in_progress()») reconciler.on_changed(now, e, out);", "true"))
mutant("leaves-while-running", "A node leaves the cluster while a resource is still running on the node.",
       (LEAVE, "|| «node_.reconciler.anything_running()» || groups_remain()) return;", "false"))
mutant("confirmed-and-lost", "A confirmation during a rollback is reported as successful, although the rollback continues.",
       (LEADER, "if (command.verb == Verb::confirm && «rolling_back»)", "false"))
mutant("waits-for-a-new-disk-that-fails", "A node that renews its own permit gives a vote to a new disk that does not respond.",
       (VOTES, "(membership.disk_fresh() && «membership.disk_answers(node.now)»)", "true"))
mutant("renewed-amid-the-emergency-stop",
       "A node renews its own permit during the last K, and considers resources online that the guard has stopped.",
       (NODE, "if («impl_->membership.by_itself()») impl_->enforce_permit", "false"))

# ---- what can't be stopped -----------------------------------------------------------------------------------------------------

mutant("gives-up-but-keeps-its-permit", "A node reports that it cannot stop a resource, but keeps its permit.",
       (STEP_DOWN, "«membership_.step_down(node_.now, because, out);»", "static_cast<void>(because);"))
mutant("stuck-lets-nobody-in", "A node that cannot start resources leaves the disk to a peer that has no vote.",
       (NODE, "(«stored && membership.peer_view().heard_within(last, a.timing.suspect)» &&", "false"))
mutant("stays-though-it-can-store-nothing",
       "A node that cannot store decisions keeps a group offline although the peer could run the group.",
       (STEP_DOWN, "if («!offline_group») return", "true"))
mutant("goes-though-all-is-online", "A node that cannot store decisions releases its permit although all groups are online.",
       (STRANDED, "possible_there && «offline» && !stays", "true"))

# ---- a worker that goes on, a disk that was put in, and policy ------------------------------------------------------------------

mutant("goes-on-without-deciding-anew", "A leader's restarted worker treats the stored decision as committed.",
       (LEADER, "draft.changed = «replication_.base_unproven()»;", "false"),
       (LEADER, "base && «!replication_.base_unproven()» && queue_", "true"))
mutant("fresh-disk-left-alone",
       "A joined pair writes no decision to a fresh disk, so a node could create a second cluster on that disk.",
       (NODE, "a.seed_disk = spec().quorum_disk.has_value() && «(replication.new_cluster() || (membership.disk_fresh() && votes && !replaces_another(membership.disk_id())))»;", "replication.new_cluster()"))
mutant("vote-and-disk-in-one-decision", "A single decision removes both the vote of a leaving node and the vote of the disk.",
       (VOTES, "(«next != current» || replication.base_unproven())) return next;",
        "(!leaver && next != current)"))
mutant("disk-replaced-in-one-decision", "A single decision moves the vote from the old quorum disk to the new disk.",
       (VOTES, "if (disk_was_replaced(node, listed)) «return 0;»", "return membership.disk_id();"))
mutant("disk-listed-on-what-was-found",
       "A new quorum disk gets its vote although the previous decision may be stored on only one node.",
       (VOTES, "&& «(next != current || replication.base_unproven())») return next;", "next != current"))
mutant("nothing-left-isn't-told", "A restarted worker does not notify the guard and the gate if the permit has expired.",
       (NODE, "if («!std::exchange(impl_->permit_told, true)») {\n        out.push_back(effect::Permit", "!std::exchange(impl_->permit_told, true) && impl_->membership.permitted(now)"))
mutant("offline-does-not-last", "The next leader's decision forgets that an operator took a group offline.",
       (LEADER, "«decision = *replication_.base();»",
        "decision = *replication_.base(); if (draft.changed) for (auto& [n, g] : decision.groups) g.wanted_online = true;"))

# ---- another configuration while the cluster runs -------------------------------------------------------------------------------

mutant("way-not-waited-for", "A new configuration is committed before the resources that it removes or replaces are offline.",
       (CHANGE, "|| «way_is_free(view, *node_.replication.base())»);", "true"))
mutant("way-free-by-an-older-report",
       "A report under an older decision is accepted as proof that removed or replaced resources have stopped.",
       (CHANGE, "if (!report || «report->under != base.id») return false;", "false"))
mutant("way-free-of-a-lost-node",
       "A configuration change considers a lost node's resources stopped before that node's permits have expired.",
       (CHANGE, "return «view.may_take_over» && std::none_of(base.making_way", "true"))
mutant("gone-over-while-something-runs",
       "A node switches to a new configuration while a resource that the configuration removes is still running.",
       (ADOPTION, "|| «!reconciler.quiet(making_way)») return;", "false"))
mutant("planned-by-the-old-configuration",
       "A leader plans with its active configuration, not with the configuration of the decision that it builds on.",
       (LEADER, "PlanView view{«base && base->config ? base->config->spec : node_.spec()»}", "node_.spec()"))
mutant("stale-change-kept", "A configuration change that a lost leader began is never cancelled.",
       (CHANGE, "if (pending_ || «draft.making_way.empty()») return false;", "true"))
mutant("held-forgotten-in-another-group",
       "When a resource moves to another group, clusterd forgets that an operator took the resource offline.",
       (CHANGE, "if («!moves || (from->second.wanted_online && !from->second.held_offline.contains(resource.name))») continue;",
        "true"))
mutant("compared-with-what-counts",
       "A second change in one draft is compared with the active configuration, not with the draft's configuration.",
       (CHANGE, "difference = compare(«draft.config->spec», command.config->spec);", "view.spec"))
mutant("confirmed-by-nobody", "An unconfirmed configuration is not rolled back at its deadline.",
       ("rollback_timer.cpp", "if («now.mono < due_») return;", "true"))
mutant("trial-outlives-another-apply",
       "The deadline of an earlier, unconfirmed configuration rolls back a configuration that was applied later.",
       (CHANGE, "«decision.unconfirmed = {};» if (command.confirm_ms > 0)", ";"))
mutant("taken-over-stopped-in-order",
       "A node that was paused during a takeover makes a slow, orderly stop instead of an emergency stop.",
       (ADOPTION, "if («!was || !is || emergency.in_progress() || !reconciler.anything_may_be_here()») return;", "true"))
mutant("taken-over-and-not-found-out", "A restarted worker forgets that the previous worker may have started resources.",
       (NODE, "«reconciler.goes_on();»\n        entitled", ";"))
mutant("taken-over-and-another-incarnation",
       "A new incarnation under the same guard forgets that the previous worker may have started resources.",
       (NODE, "} else if («start.permit_before > now.mono») {", "false"))
mutant("given-to-who-starts-nothing",
       "Groups are assigned to a node that cannot start resources because an emergency stop is unfinished.",
       (NODE, "StepDown::State::draining || «emergency.leftovers()»;", "false"))
mutant("taken-over-amid-a-move",
       "A node that was paused during a move continues the orderly stop, although the peer has taken over the group.",
       (ADOPTION, "bool const taken = «old != was->groups.end()» &&", "old != was->groups.end() && !old->second.draining_to"))
mutant("warm-taken-for-two-owners", "A node stops everything because the peer took over a resource that may run on both nodes.",
       (ADOPTION, "return «!is_warm(r)» && reconciler.may_be_running", "true"))
mutant("timer-taken-for-two-owners", "A node reports an overlap because a timer is still online after an emergency stop.",
       (ADOPTION, "if («emergency.still_holds() && !waits_for_fence(*g)») continue;", "false"))
mutant("old-emergency-hides-an-overlap", "A node reports no overlap because it has made an emergency stop long before.",
       (ADOPTION, "if («view.may_start()») emergency.note_right_to_start();", "false"))
mutant("change-that-went-under", "The leader keeps waiting for a configuration change whose decision was lost when the term ended.",
       (LEADER, "if («change_.lost_its_decision(*base)») return cancel_change(", "false"))
mutant("change-beside-a-lost-node",
       "A resource that needs fencing is removed or replaced although a lost node may still run the resource.",
       (CHANGE, "return «!view.joined && !view.peer_stopped && had_it && waits_for_fence(group)»;", "false"))
mutant("taken-over-and-worker-died",
       "A restarted worker does not check whether the stored decision contains a takeover that the previous worker missed.",
       (ADOPTION, "if («entitlement(*stored).what == entitled.what») return;", "true"))
mutant("entitled-by-what-isn't-acted-on",
       "A worker derives the resources that may run on its node from a decision that it has not switched to yet.",
       (ADOPTION, "!acting || «acting->config->hash != config->hash» || entitled_by == acting) return;", "false"))

# ---- a step costs what it touches ----------------------------------------------------------------------------------------------

mutant("settled-though-all-has-stopped", "The leader does not plan again when the last resource of a moving group has stopped.",
       (LEADER, "if («handover_.is_moving(group) && all_stopped(*node_.groups.at(group), report)»)", "false"))
mutant("way-awaited-though-free",
       "The leader keeps waiting although the resources that a configuration change removes have stopped.",
       (CHANGE, "return pending_ && «std::any_of(view.reports.begin(), view.reports.end(), still_runs)»;", "true"))

# ---- a machine that stands still, and a peer that hears nothing of this node but heartbeats ----------------------------------------

mutant("found-takeover-ends-later",
       "A leader that finds that its groups were taken over stops those groups only with its next decision.",
       (ADOPTION, "replication.base_unproven() && «found != found_before»", "false"))
mutant("unheard-goes-for-a-restart",
       "Without a sync channel, a node releases its permit because of a group that the node is about to restart.",
       (STRANDED, "if (stopped_for_move || «would_fail_over») stuck", "(!runs && possible_there)"))
mutant("short-sessions-are-talk", "A sync channel that breaks whenever it is used is considered to be working.",
       ("sync_health.hpp", "return connected_ && «brief_sessions_ < brief_session_limit»;", "true"))
mutant("unheard-waits-though-heard",
       "A node that stepped down because the sync channel failed abstains for a minute, although the channel works again.",
       (STEP_DOWN, "&& !«sync_is_back») return;", "false"))
mutant("unheard-cuts-a-stop-short", "Without a sync channel, a node releases its permit during the orderly stop of a moving group.",
       (STRANDED, "!runs && «!any_resource_is(ResourceState::offline_pending, group, own)»;", "true"))
mutant("own-slot-forgotten-at-a-join",
       "A node that cannot store data keeps its permit to preserve a decision that is already on the disk.",
       (STEP_DOWN, "in_own_slot = «membership_.slot_settled()» ?", "false"))
mutant("gives-way-to-who-wont-claim", "A node releases its permit although the peer's decision gives the quorum disk no vote.",
       (STEP_DOWN, "&& «theirs->stores[at(Voter::quorum_disk)] != membership_.disk_id()»)", "false"))
mutant("goes-with-what-only-it-knows",
       "A node releases its permit although only the node's own store has a decision from forced quorum.",
       (STEP_DOWN, "return «!membership_.handing_down()»;", "true"))
mutant("says-it-stores-without-a-vote",
       "A node confirms that it can store data although its decision gives the disk no vote, so the peer steps down.",
       (NODE, "else if («membership.disk_votes()») replication.prove();", "true"))
