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

mutant("worker-doesn't-stop-anything", "the worker forgets the emergency stop at permit end - K",
       (NODE, "bool const due = «end > long_ago» && now.mono", "false"))
mutant("runs-until-the-very-end", "resources are still started within the last K of the permit",
       (VIEW, "now.mono < «membership.permit_end() - spec().timing.kill»;", "membership.permit_end()"))

# ---- the stop mark -----------------------------------------------------------------------------------------------------------------

mutant("leaves-without-a-mark", "a joined node that is stopped doesn't tell the disk so",
       (LEAVE, "if («!disk_votes || !membership_.disk_answers(node_.now)») return finish", "true"))

# ---- decisions -------------------------------------------------------------------------------------------------------------------------

mutant("found-decision-taken-for-committed", "a decision found in the store is acted on",
       (VIEW, "acting && «replication.confirmed() && acting->id.term == membership.term()»;", "true"))
mutant("blank-disk-listed-again", "a blank disk is listed though the decision lists one",
       (VOTES, "if («listed == 0» && (membership.disk_fresh()", "true"))

# ---- moves, starts and stops -------------------------------------------------------------------------------------------------------------

mutant("begun-before-it-is-let-go", "the next owner begins though something of the group is left where it was",
       (HANDOVER, "|| «!is_stopped(name, *report)») continue;", "!node_.groups.contains(name)"))
mutant("begun-on-an-older-report", "the next owner begins on what the present one said under another decision",
       (HANDOVER, "|| «report->under != acting.id») return;", "false"))
mutant("begun-though-called-off", "the next owner, which leads, begins though it is about to decide that the group stays",
       (HANDOVER, "= «is_being_cancelled(name, node_.self())» ?", "false"))
mutant("let-go-though-called-off", "the present owner, which leads, says that all is stopped though it is about to decide that the group stays",
       (HANDOVER, "return «may_release» ? acting", "true"))
mutant("let-go-outlives-the-permit", "what the peer has let go of counts though this node's permit has ended since",
       (NODE, "if («!impl_->view.may_run()») impl_->handover.forget_peer_releases();", "false"))
mutant("report-of-another-incarnation-counts", "a report of a predecessor counts",
       (VIEW, "peer_report && «peer_report->incarnation == membership.peer_incarnation()») known", "true"))
mutant("moved-in-the-draft", "a report under the last decision counts for what the next one says",
       (LEADER, "if (draft.changed) «draft.decision.id = next;»", ";"))
mutant("emergency-results-believed", "what a stop says counts while the emergency stop takes everything away",
       (NODE, "if («!emergency.in_progress()») reconciler.on_changed(now, e, out);", "true"))
mutant("leaves-while-running", "a node leaves while something runs on it",
       (LEAVE, "|| «node_.reconciler.anything_running()» || groups_remain()) return;", "false"))
mutant("confirmed-and-lost", "who confirms while the configuration is being taken back is told yes, and it goes on",
       (LEADER, "if (command.verb == Verb::confirm && «rolling_back»)", "false"))
mutant("waits-for-a-new-disk-that-fails", "a node that goes on by itself lists a new disk that doesn't answer",
       (VOTES, "(membership.disk_fresh() && «membership.disk_answers(node.now)»)", "true"))
mutant("renewed-amid-the-emergency-stop", "a node that goes on by itself renews its permit in the last K, and takes for online what its guard has ended",
       (NODE, "if («impl_->membership.by_itself()») impl_->enforce_permit", "false"))

# ---- what can't be stopped -----------------------------------------------------------------------------------------------------

mutant("gives-up-but-keeps-its-permit", "a node that can't stop something says so, and keeps its permit",
       (STEP_DOWN, "«membership_.step_down(node_.now, because, out);»", "static_cast<void>(because);"))
mutant("stuck-lets-nobody-in", "a node that can start nothing leaves the disk to one that has no vote",
       (NODE, "(«stored && membership.peer_view().heard_within(last, a.timing.suspect)» &&", "false"))
mutant("stays-though-it-can-store-nothing", "a node that can store nothing keeps a group offline which the other one could run",
       (STEP_DOWN, "if («!offline_group») return", "true"))
mutant("goes-though-all-is-online", "a node that can store nothing gives up its permit though everything runs",
       (STRANDED, "possible_there && «offline» && !stays", "true"))

# ---- a worker that goes on, a disk that was put in, and policy ------------------------------------------------------------------

mutant("goes-on-without-deciding-anew", "a leader whose worker goes on takes what it stored for committed",
       (LEADER, "draft.changed = «replication_.base_unproven()»;", "false"),
       (LEADER, "base && «!replication_.base_unproven()» && queue_", "true"))
mutant("fresh-disk-left-alone", "a joined pair lets a fresh disk be, so that a node could found the cluster anew on it",
       (NODE, "a.seed_disk = spec().quorum_disk.has_value() && «(replication.new_cluster() || (membership.disk_fresh() && votes && !replaces_another(membership.disk_id())))»;", "replication.new_cluster()"))
mutant("vote-and-disk-in-one-decision", "a node that leaves takes the disk's vote away by the same decision as its own",
       (VOTES, "(«next != current» || replication.base_unproven())) return next;",
        "(!leaver && next != current)"))
mutant("disk-replaced-in-one-decision", "another quorum disk gets the vote of the one before by the same decision that takes it away",
       (VOTES, "if (disk_was_replaced(node, listed)) «return 0;»", "return membership.disk_id();"))
mutant("disk-listed-on-what-was-found", "another quorum disk gets the vote on top of a decision that may be stored on one node only",
       (VOTES, "&& «(next != current || replication.base_unproven())») return next;", "next != current"))
mutant("nothing-left-isn't-told", "a worker that goes on tells guard and gate only of a permit that is left",
       (NODE, "if («!std::exchange(impl_->permit_told, true)») {\n        out.push_back(effect::Permit", "!std::exchange(impl_->permit_told, true) && impl_->membership.permitted(now)"))
mutant("offline-does-not-last", "an operator's offline is forgotten with the next decision of another leader",
       (LEADER, "«decision = *replication_.base();»",
        "decision = *replication_.base(); if (draft.changed) for (auto& [n, g] : decision.groups) g.wanted_online = true;"))

# ---- another configuration while the cluster runs -------------------------------------------------------------------------------

mutant("way-not-waited-for", "a new configuration is decided before what makes way for it is offline",
       (CHANGE, "|| «!way_is_free(view, *base)») return", "false"))
mutant("way-free-by-an-older-report", "a report under an older decision says that the way is free",
       (CHANGE, "if (!report || «report->under != base.id») return false;", "false"))
mutant("way-free-of-a-lost-node", "what a lost node runs makes way at once, not when its permits are over",
       (CHANGE, "return «view.may_take_over» && std::none_of(base.making_way", "true"))
mutant("gone-over-while-something-runs", "a node goes over to a configuration while it still runs what that drops",
       (ADOPTION, "|| «!reconciler.quiet(making_way)») return;", "false"))
mutant("planned-by-the-old-configuration", "a leader plans by the configuration it went over to, not by that of the decision it goes on from",
       (LEADER, "PlanView view{«base && base->config ? base->config->spec : node_.spec()»}", "node_.spec()"))
mutant("stale-change-kept", "what a lost leader had begun to change is never called off",
       (CHANGE, "if (pending_ || «draft.making_way.empty()») return false;", "true"))
mutant("held-forgotten-in-another-group", "an operator's word on a resource is forgotten when that goes to another group",
       (CHANGE, "if («!moves || (from->second.wanted_online && !from->second.held_offline.contains(resource.name))») continue;",
        "true"))
mutant("compared-with-what-counts", "a second change in one draft is compared with the configuration that counts, not with the one that the draft decides",
       (CHANGE, "difference = compare(«draft.config->spec», command.config->spec);", "view.spec"))
mutant("confirmed-by-nobody", "a configuration on trial stays though nobody confirmed it",
       ("rollback_timer.cpp", "if («now.mono < due_») return;", "true"))
mutant("trial-outlives-another-apply", "a configuration applied meanwhile is taken back for the one before it that was on trial",
       (CHANGE, "«decision.unconfirmed = {};» if (command.confirm_ms > 0)", ";"))
mutant("taken-over-stopped-in-order", "a node that was paused while the other took over stops what it had in order, and slowly",
       (ADOPTION, "if («!was || !is || emergency.in_progress() || !reconciler.anything_may_be_here()») return;", "true"))
mutant("taken-over-and-not-found-out", "a worker that goes on forgets that the one before it may have started something",
       (NODE, "«reconciler.goes_on();»\n        entitled", ";"))
mutant("taken-over-and-another-incarnation", "a worker that begins anew under a guard that goes on forgets that the one before it may have started something",
       (NODE, "} else if («start.permit_before > now.mono») {", "false"))
mutant("given-to-who-starts-nothing", "a node that can start nothing, for something that was killed is still there, is given groups",
       (NODE, "StepDown::State::draining || «emergency.leftovers()»;", "false"))
mutant("taken-over-amid-a-move", "a node that was paused while a group was to move away goes on to stop it slowly, though the other took it over",
       (ADOPTION, "bool const taken = «old != was->groups.end()» &&", "old != was->groups.end() && !old->second.draining_to"))
mutant("warm-taken-for-two-owners", "a node stops everything because the other took over what may run on both",
       (ADOPTION, "return «!is_warm(r)» && reconciler.may_be_running", "true"))
mutant("change-that-went-under", "the leader waits on for a change whose decision went under with its term",
       (LEADER, "if («change_.lost_its_decision(*base)») return cancel_change(", "false"))
mutant("change-beside-a-lost-node", "what a lost node may still run, though its permit is over, is dropped or replaced all the same",
       (CHANGE, "return «!view.joined && !view.peer_stopped && had_it && waits_for_fence(group)»;", "false"))
mutant("taken-over-and-worker-died", "a worker that goes on doesn't look whether the other node took over between what the one before it acted on and what it stored",
       (ADOPTION, "if («entitlement(*stored).what == entitled.what») return;", "true"))
mutant("entitled-by-what-isn't-acted-on", "what its successor may find here is told by a decision that the worker hasn't gone over to",
       (ADOPTION, "!acting || «acting->config->hash != config->hash» || entitled_by == acting) return;", "false"))

# ---- a step costs what it touches ----------------------------------------------------------------------------------------------

mutant("settled-though-all-has-stopped", "the leader doesn't plan again when the last of a moving group has stopped",
       (LEADER, "if («handover_.is_moving(group) && all_stopped(*node_.groups.at(group), report)»)", "false"))
mutant("way-awaited-though-free", "the leader waits on for what has made way",
       (CHANGE, "return pending_ && «std::any_of(view.reports.begin(), view.reports.end(), still_runs)»;", "true"))

# ---- a machine that stands still, and a peer that hears nothing of this node but heartbeats ----------------------------------------

mutant("found-takeover-ends-later", "a leader that reads that its groups were taken over stops them with its next decision only",
       (ADOPTION, "replication.base_unproven() && «found != found_before»", "false"))
mutant("unheard-goes-for-a-restart", "where only heartbeats pass, a node gives up its permit for a group that it is about to start again",
       (STRANDED, "if (stopped_for_move || «would_fail_over») stuck", "(!runs && possible_there)"))
mutant("short-sessions-are-talk", "a sync channel that breaks as soon as it is used counts as one that stands",
       ("sync_health.hpp", "return connected_ && «brief_sessions_ < brief_session_limit»;", "true"))
mutant("unheard-waits-though-heard", "a node that gave up its permit for want of talk stays away for a minute, though it is heard again",
       (STEP_DOWN, "&& !«sync_is_back») return;", "false"))
mutant("unheard-cuts-a-stop-short", "where only heartbeats pass, a node gives up its permit while a moving group still stops in order",
       (STRANDED, "!runs && «!any_resource_is(ResourceState::offline_pending, group, own)»;", "true"))
mutant("own-slot-forgotten-at-a-join", "a node that can store nothing stays for a decision that the other one would find on the disk",
       (STEP_DOWN, "in_own_slot = «membership_.slot_settled()» ?", "false"))
mutant("gives-way-to-who-wont-claim", "a node gives up its permit for one that doesn't list the quorum disk",
       (STEP_DOWN, "&& «theirs->stores[at(Voter::quorum_disk)] != membership_.disk_id()»)", "false"))
mutant("goes-with-what-only-it-knows", "a node gives up its permit though only its own store holds a forced decision",
       (STEP_DOWN, "return «!membership_.handing_down()»;", "true"))
mutant("says-it-stores-without-a-vote", "a node that doesn't list the quorum disk lets the other one go for it",
       (NODE, "else if («membership.disk_votes()») replication.prove();", "true"))
