"""What is decided and how it is carried out: commits, moves, fencing, mirrors, what can't be stopped."""
from rules.listing import ARBITRATION, COMMANDS, DEPARTURE, FENCING, HAPPENED, LEADING, MEMBERSHIP, MOVES, NODE, PLANNER, RECONCILER, REJOIN, REPLICATION, REPORTED, mutant

# ---- decisions -------------------------------------------------------------------------------------------------------------------------

mutant("started-before-committed", "alone, it acts on a decision that only its own store holds",
       (REPLICATION, "id_of(stored_) >= proposed_->id && «(membership.by_itself() || membership.confirmed_on_disk() >= proposed_->id)») commit", "true"))
mutant("committed-at-one-store", "a leader acts on a decision as soon as it has stored it itself",
       (REPLICATION, "if («alone_ && proposed_ && id_of(stored_) >= proposed_->id && (membership.by_itself() || membership.confirmed_on_disk() >= proposed_->id)») commit",
        "proposed_ && id_of(stored_) >= proposed_->id"))
mutant("follower-acts-before-it-stored", "a follower acts on a decision before it has stored it",
       (REPLICATION, "if (m.decision->id > id_of(to_store_)) «to_store_ = m.decision;»", "{ to_store_ = acting_ = m.decision; confirmed_ = true; }"))
mutant("leader-sends-before-it-stored", "the follower gets a decision before the leader has stored it",
       (REPLICATION, "bool const due = proposed_ && «id_of(stored_) >= proposed_->id» && sent_", "true"))
mutant("found-decision-taken-for-committed", "a decision found in the store is acted on",
       (NODE, "acting && «replication.confirmed() && acting->id.term == membership.term()»;", "true"))
mutant("newest-on-disk-not-learned", "a new leader that is alone doesn't learn the disk's newest decision",
       (REPLICATION, "«if (e.newest && e.newest->id > id_of(base_)) base_ = e.newest;»", ""))
mutant("newest-of-follower-not-learned", "a new leader that is joined doesn't learn the follower's newest decision",
       (REPLICATION, "«if (follower_.decision && follower_.decision->id > id_of(base_)) base_ = follower_.decision;\n    if (follower_.stored > id_of(base_)) return;»", ""))
mutant("leads-without-learning", "a new leader that is joined decides before the follower has said what it has",
       (REPLICATION, "leading_ == 0 || learned_ || «follower_.term != leading_») return;", "false"))
mutant("older-term's-decision-stored", "a decision of a term that is over is stored all the same",
       (REPLICATION, "if («id_of(to_store_) != asked_ && to_store_->id.term != membership.term()») to_store_", "false"))
mutant("decision-of-another-term-stored", "a follower stores a decision of a term that it isn't joined in",
       (REPLICATION, "!membership.leads() && «m.term == membership.term()» && m.decision", "true"),
       (REPLICATION, "if («id_of(to_store_) != asked_ && to_store_->id.term != membership.term()») to_store_", "false"))
mutant("follower-gets-the-first-decision-before-the-disk", "a new pair's first decision goes to the follower before it is on the disk",
       (REPLICATION, "bool const disk_first = «membership.around.seed_disk && !membership.seeded()»;", "false"))
mutant("blank-disk-listed-again", "a blank disk is listed though the decision lists one",
       (LEADING, "if («listed[2] == 0» && (membership.disk_fresh()", "true"))

# ---- moves, starts and stops -------------------------------------------------------------------------------------------------------------

mutant("started-while-draining", "a group is started though its decision says draining",
       (RECONCILER, "if (!owns(g.name, *d) || «d->draining_to.value_or(self_) != self_» || !d->wanted_online) return false;", "false"))
mutant("begun-before-it-is-let-go", "the next owner begins though something of the group is left where it was",
       (MOVES, "g == named.end() || «!all_stopped(*g->second, *r)») continue;", "false"))
mutant("begun-on-an-older-report", "the next owner begins on what the present one said under another decision",
       (MOVES, "acting->config->hash == config->hash && r && «r->under == acting->id»;", "true"))
mutant("begun-though-called-off", "the next owner, which leads, begins though it is about to decide that the group stays",
       (MOVES, "if («called_off(name, self())») peer_said.groups", "false"))
mutant("let-go-though-called-off", "the present owner, which leads, says that all is stopped though it is about to decide that the group stays",
       (MOVES, "return «binds» ? acting->id", "true"))
mutant("called-off-after-it-was-let-go", "a group is given back to its owner though it may have begun at the next one",
       (PLANNER, "if (!able(g, to) && «may_stay(g, seen)») return call_off", "true"))
mutant("let-go-outlives-the-permit", "what the peer has let go of counts though this node's permit has ended since",
       (NODE, "if («!impl_->may_run(now)») impl_->forget_what_was_let_go();", "false"))
mutant("report-of-an-older-decision-counts", "a drained report of an older decision counts",
       (PLANNER, "if (!r || «r->under != plan_.next.id» || !all_stopped(g, *r)) return;", "false"))
mutant("report-of-another-incarnation-counts", "a report of a predecessor counts",
       (NODE, "if (joined() && r && «r->incarnation == membership.peer_incarnation()») known", "true"))
mutant("moved-before-it-stopped", "a group is given to the other node before it is reported offline",
       (PLANNER, "r->under != plan_.next.id || «!all_stopped(g, *r)») return;", "false"))
mutant("moved-in-the-draft", "a report under the last decision counts for what the next one says",
       (LEADING, "if (changed) «d.id = next;»", ";"))
mutant("unknown-reported-as-stopped", "a resource whose state isn't known is reported as stopped",
       (REPORTED, "put(e.stopped, «l->state == ResourceState::offline» && is_idle(*l));", "(l->state == ResourceState::offline || l->state == ResourceState::unknown)"))
mutant("started-while-something-ends", "a start asks only for the permit, not for a committed decision of this term",
       (RECONCILER, "l.waits.empty()) && needs_met(l) && «rights.may_start» && now.mono >= l.start_after", "rights.may_run"))
mutant("started-before-what-it-needs", "a resource is started before what it depends on is online",
       (RECONCILER, "l.waits.empty()) && «needs_met(l)» && rights.may_start", "true"))
mutant("stopped-under-its-dependents", "a resource is stopped before what depends on it",
       (RECONCILER, "if (!(l.wanted && l.founded) && «dependents_stopped(l)» && !outlives(l)) act", "true"))
mutant("chain-looks-one-down", "what fails at the bottom of a chain moves only what rests on it directly",
       (RECONCILER, "(«n.founded» && (n.state == ResourceState::online || n.state", "true"))
mutant("emergency-results-believed", "what a stop says counts while the emergency stop takes everything away",
       (NODE, "if («!emergency») reconciler.on_changed(now, e, out);", "true"))
mutant("leaves-while-running", "a node leaves while something runs on it",
       (DEPARTURE, "if (!leaving || left || emergency || «reconciler.anything_running()») return;", "false"))

mutant("forced-decisions-not-on-the-disk", "what a forced node decided isn't brought to the disk once that is back",
       (REPLICATION, "return «lacks_it ? base_ : nullptr»;", "nullptr"))
mutant("force-ends-before-the-disk-knows", "the first cycle ends the force, whatever was decided meanwhile",
       (ARBITRATION, "if (!disk_is_a_vote() || «confirmed_ < around.newest» ||", "false"))
mutant("force-ends-with-a-longer-permit", "the disk says so from now on, while the permit still lasts longer than it gives",
       (ARBITRATION, "|| «done.started + P() < permit_end_») return;", "false"))
mutant("operator's-word-ends-with-the-force", "once the disk is back the node forgets that the operator said that the peer is off",
       (ARBITRATION, "forced_ = false;\n    «off_in_ = stint_;»", ""))
mutant("own-offer-taken-for-a-right", "a forced node stops everything when the peer takes its own offer too late",
       (MEMBERSHIP, "(forced_ && «!by_my_offer») ||", "true"))
mutant("fences-who-was-stopped", "always=\"yes\": a node that was stopped cleanly is switched off",
       ("fencing.cpp", "bool const always = «v.lost» &&", "true"))
mutant("fences-for-nothing", "a lost node is switched off for a group that this node wouldn't start anyway",
       ("fencing.cpp", "return «!v.leaving && !v.acting->paused[at(other(v.peer))]» && d !=", "true"))
mutant("storage-fence-shortens-the-permit", "a device that cuts only storage is asked, and believed, while the peer's permit may still hold",
       ("fencing.cpp", "if («storage && now.mono <= v.alone_since + v.spec.timing.permit_with_drift()») return;", "false"))
mutant("fails-back-into-a-dead-network", "a group goes home though its addresses can't be reached there",
       (PLANNER, "peer_ready(g, to) && «can_run(g, seen, to)» &&", "true"))
mutant("confirmed-and-lost", "who confirms while the configuration is being taken back is told yes, and it goes on",
       (LEADING, "if («change && !taken_back_to.empty()» && change", "false"))
mutant("waits-for-a-new-disk-that-fails", "a node that goes on by itself lists a new disk that doesn't answer",
       (LEADING, "(membership.disk_fresh() && «membership.disk_answers(last)»)", "true"))
mutant("stays-with-an-old-copy", "a group stays where the copy of its mirrored disk is old, though the other node has the newer one",
       (PLANNER, "std::string const* const mirror = «old_copy(g, decision(), owner)»", "nullptr"))
mutant("renewed-amid-the-emergency-stop", "a node that goes on by itself renews its permit in the last K, and takes for online what its guard has ended",
       (NODE, "if («impl_->membership.by_itself()») impl_->enforce_permit", "false"))
mutant("forced-for-good", "a forced node that was frozen beyond its permit goes on as forced",
       (MEMBERSHIP, "heartbeat_owed_ = true;\n    «forcing_ = forced_ = false;»", "forcing_ = false;"))

mutant("placed-together-for-good", "groups to be kept apart that were placed on the only node that was up stay there",
       (PLANNER, "owner != *g.preferred : «kept_apart(g) && !able(g, other(owner))»;", "false"))

# ---- fencing -------------------------------------------------------------------------------------------------------------------

mutant("fence-not-waited-for", "what doesn't end by itself is taken from a lost node by time alone",
       (PLANNER, "return view.may_take_over && «(!waits_for_fence(g) || view.peer_stopped)»;", "true"))
mutant("fenced-in-another-time-as-alone", "a device's late word counts although this node lost its right in between",
       (MEMBERSHIP, "permitted(now) && «alone_since_ == asked_as_alone_since») off_in_", "true"),
       (FENCING, "if («v.alone_since != asked_since_») {", "false"))
mutant("power-cut-of-who-is-heard", "a peer that is heard is switched off before it could stop by itself and say so",
       (FENCING, "if («!ordered_ && now.mono < v.patient_until») return;", "false"))
mutant("once-off-always-off", "that the peer was off counts in each later time as alone",
       (MEMBERSHIP, "return marked || forced_ || «off_in_ == stint_»;", "off_in_ != 0"))

# ---- mirrored disks --------------------------------------------------------------------------------------------------------------

mutant("old-copy-is-used", "a group is taken over, or moved, to a node whose copy of its mirrored disk is old",
       ("mirrors.cpp", "if («old.node == n» && has_mirror", "false"))
mutant("late-word-makes-an-old-copy-new", "that a copy had caught up withdraws also the mark of a later separation",
       (COMMANDS, "old == d_.old_copies.end() || «old->second.mark != c_.to») return nothing", "false"))

# ---- what can't be stopped -----------------------------------------------------------------------------------------------------

mutant("abstaining-node-takes-an-offer", "a node that gave up its permit takes the peer's offer while its group is still its own",
       (REJOIN, "t > alone_term_ && «!around.abstains» && !peer_is", "true"), (REJOIN, "if (around.abstains || «peer_.abstains» || peer_is_of_another_cluster() || peer_incarnation_", "false"))
mutant("peer-waits-for-one-that-abstains", "with an echo it waits for the link, though the peer takes no offer",
       (REJOIN, "if (peer_incarnation_ == 0 || around.abstains || «peer_.abstains» || peer_is_of", "false"))
mutant("claims-what-it-cannot-use", "a node that can start nothing wins the quorum disk, and keeps the other one from serving",
       (MEMBERSHIP, "disk_is_a_vote() && «around.can_start» && !around.abstains", "true"))
mutant("gives-up-but-keeps-its-permit", "a node that can't stop something says so, and keeps its permit",
       (DEPARTURE, "«membership.step_down(now, because, out);»", "static_cast<void>(because);"))
mutant("stuck-lets-nobody-in", "a node that can start nothing leaves the disk to one that has no vote",
       (NODE, "(«stored && membership.peer_heard(last)» &&", "false"))
mutant("stays-though-it-can-store-nothing", "a node that can store nothing keeps a group offline which the other one could run",
       (DEPARTURE, "if («group.empty()») {", "true"))
mutant("goes-though-all-is-online", "a node that can store nothing gives up its permit though everything runs",
       (DEPARTURE, "possible_there && «!serves[0] && !serves[1]» && !stays", "true"))
mutant("killed-in-vain-counts-as-stopped", "what was killed and is still there counts as offline",
       (HAPPENED, "if («e.state == ResourceState::offline») {\n            l.kills = 0;", "e.state == ResourceState::offline || kind == ActionKind::kill"))

# ---- a worker that goes on, a disk that was put in, and policy ------------------------------------------------------------------

mutant("standby-that-goes-on-goes-first", "a standby whose worker was started again, and hears nobody, takes itself for the fitter one",
       (MEMBERSHIP, "if («heard_ == long_ago») return !around.owns_groups;", "false"))
mutant("goes-on-without-deciding-anew", "a leader whose worker goes on takes what it stored for committed",
       (LEADING, "changed = «replication.base_unproven()»;", "false"), (LEADING, "base_now && «!replication.base_unproven()» && queue", "true"))
mutant("fresh-disk-left-alone", "a joined pair lets a fresh disk be, so that a node could found the cluster anew on it",
       (NODE, "a.seed_disk = spec().quorum_disk.has_value() && «(replication.new_cluster() || (membership.disk_fresh() && votes && !replaces_another(membership.disk_id())))»;", "replication.new_cluster()"))
mutant("vote-and-disk-in-one-decision", "a node that leaves takes the disk's vote away by the same decision as its own",
       (LEADING, "if (replication.base() && («listed != base» || replication.base_unproven())) return listed;", "(!leaver && listed != base)"))
mutant("old-copy-believed-beside-the-peer", "by its own store nobody else can run anything, though the peer is heard to have quorum, or to know more",
       (ARBITRATION, "if (peer_heard(now)) return «peer_.role == Role::seeking && (peer_.newest <= around.newest || peer_is_of_another_cluster())»;", "true"))
mutant("old-copy-believed-beside-the-disk", "by its own store nobody else can run anything, though the disk knows of later decisions",
       (ARBITRATION, "if («disk_ok_ && std::max(own_slot_.newest, shown_.newest) > around.newest») return false;", "false"))
mutant("only-vote-takes-over-at-once", "the only vote doesn't wait for permits that it gave",
       (MEMBERSHIP, "if (only_vote()) return «by_link»;", "long_ago"))
mutant("disk-replaced-in-one-decision", "another quorum disk gets the vote of the one before by the same decision that takes it away",
       (LEADING, "else if (another_disk_is_there(listed[2])) «listed[2] = 0;»", "listed[2] = membership.disk_id();"))
mutant("disk-listed-on-what-was-found", "another quorum disk gets the vote on top of a decision that may be stored on one node only",
       (LEADING, "if (replication.base() && «(listed != base || replication.base_unproven())») return listed;", "listed != base"))
mutant("unnamed-area-kept", "what lies in an area but wasn't named in time keeps the area from being used again",
       (REPLICATION, "blocked_.clear();\n    «membership.around.disk_newest = {};»", ""))
mutant("nothing-left-isn't-told", "a worker that goes on tells guard and gate only of a permit that is left",
       (NODE, "if («!std::exchange(impl_->permit_told, true)») {\n        out.push_back(effect::Permit", "!std::exchange(impl_->permit_told, true) && impl_->membership.permitted(now)"))
mutant("failback-to-a-node-that-flaps", "a node that is lost again and again is given its groups back each time",
       (PLANNER, "&& «!flaps(decision(), to, view_.now.wall_ms)») {", "true"))
mutant("paused-node-is-given-groups", "a paused node is given groups",
       (PLANNER, "possible_now(g, decision(), n) && «!paused(n)» && !leaving(n)", "true"))
mutant("no-failover-limit", "a group fails over as often as it fails",
       (PLANNER, "if («!may_fail_over(g, seen, report, view_.now.wall_ms)» ||", "false"))
mutant("offline-does-not-last", "an operator's offline is forgotten with the next decision of another leader",
       (LEADING, "changed = replication.base_unproven();\n    Decision d;\n    if (replication.base()) {\n        «d = *replication.base();»", "d = *replication.base(); if (replication.base_unproven()) for (auto& [n, g] : d.groups) g.wanted_online = true;"))
mutant("failed-there-sent-home", "failback sends a group to where it has just failed",
       (PLANNER, "«!failed_there(seen, to)» && !flaps(", "true"))
