"""Mutants of core/membership: permits, the quorum disk, terms, takeover, rejoin, commits and fencing."""
from rules.listing import mutant

MEMBERSHIP = "membership.cpp"
REJOIN = "rejoin.cpp"
ARBITRATION = "arbitration.cpp"
REPLICATION = "replication.cpp"
FENCING = "fencing.cpp"
TERMS = "term_ledger.cpp"
DISK = "disk_view.cpp"

# ---- the permit ----------------------------------------------------------------------------------------------------------------

mutant("no-rho", "A node waits P instead of P(1+rho).",
       ("spec.hpp", "return «longest_permit() + longest_permit() * rho_permille / 1000»;", "longest_permit()"))
mutant("permit-from-receipt", "The permit from a grant is counted from the grant's arrival, not from the echoed send time.",
       (MEMBERSHIP, "renew_permit(now, «h.echo.sent» + P(), out);", "now.mono"))
mutant("echo-counts-while-not-joined", "A late grant renews the permit of a seeking node.",
       (MEMBERSHIP, "if («role_ == Role::joined») {\n        r_last_ = now.mono;", "role_ != Role::alone"))
mutant("echo-of-a-seeking-peer-grants", "Any echo is treated as a grant, even if the peer is not joined.",
       (MEMBERSHIP, "bool const grants = «h.role == Role::joined» && h.own == terms_.joined();", "true"))
mutant("grant-of-another-term-counts", "A grant of any term renews the permit.",
       (MEMBERSHIP, "bool const grants = h.role == Role::joined && «h.own == terms_.joined()»;", "true"))
mutant("echo-of-another-incarnation-counts", "A node accepts a grant that echoes a heartbeat of the node's previous incarnation.",
       (MEMBERSHIP, "if («h.echo.incarnation != self_.incarnation» || h.echo.sent > now.mono ||", "false"))
mutant("echo-from-the-future-counts", "A node accepts a grant that echoes a time in the future.",
       (MEMBERSHIP, "if (h.echo.incarnation != self_.incarnation || «h.echo.sent > now.mono» ||", "false"))
mutant("grant-of-another-process-counts",
       "A node that is joined with one incarnation of the peer accepts grants from any incarnation.",
       (MEMBERSHIP, "if («h.incarnation != joined_with_») return;", "false"))
mutant("r-last-not-moved", "A heartbeat received while joined does not advance r_last.",
       (MEMBERSHIP, "«r_last_ = now.mono;»\n        heard_while_joined", ""))
mutant("r-last-not-moved-by-joining", "Joining does not advance r_last.",
       (MEMBERSHIP, "«r_last_ = last_grant_ = joined_since_ = now.mono;»", "last_grant_ = joined_since_ = now.mono;"))
mutant("r-last-not-at-the-start", "A new process does not set r_last to the time when the process started.",
       (MEMBERSHIP, "seeking_since_(now.mono) { «next_heartbeat_ = now.mono;»", "next_heartbeat_ = now.mono; r_last_ = long_ago;"))
mutant("r-last-forgotten-by-a-resume", "A restarted worker forgets r_last.",
       (MEMBERSHIP, "«r_last_ = resume.r_last;»", "r_last_ = long_ago;"))
mutant("slot-wait-forgotten-by-a-resume", "A restarted worker on a node that is alone forgets when the takeover wait began.",
       (MEMBERSHIP, "«takeover_slot_seen_ = resume.takeover_slot_seen;»", "takeover_slot_seen_ = long_ago;"))
mutant("suspects-packets-not-grants", "Any heartbeat, even without a grant, prevents a node from suspecting its peer.",
       (MEMBERSHIP, "«notice_standstill(now, h, out);»\n    terms_.see", "notice_standstill(now, h, out); last_grant_ = now.mono;"))
mutant("two-heartbeats-of-one-moment", "Two heartbeats may have the same send time.",
       (MEMBERSHIP, "now.mono >= next_heartbeat_) && «now.mono > last_sent_») {", "true"))
mutant("alone-beyond-its-permit", "A node stays alone after its permit has expired.",
       (MEMBERSHIP, "if («!permitted(now)») seek(now, ReasonCode::quorum_disk_timed_out", "false"))
mutant("permit-given-back-in-silence", "The guard and the gate are not notified when the permit is released.",
       (MEMBERSHIP, "permit_end_ = long_ago;\n    «out.push_back(effect::Permit{long_ago});»", "static_cast<void>(out);"))

# ---- whose heartbeat it is -------------------------------------------------------------------------------------------------------

mutant("unproven-incarnation-counts", "A new incarnation of the peer is accepted before it has echoed this node's incarnation.",
       (MEMBERSHIP, "if («!names_me») { peer_view_.greet", "false"))
mutant("former-incarnation-counts", "A late packet from a dead incarnation of the peer displaces the running incarnation.",
       (MEMBERSHIP, "if («names_me && answers <= peer_view_.last_echo()») return;", "false"))
mutant("joined-with-whoever-comes", "A node stays joined when its peer has a new incarnation.",
       (MEMBERSHIP, "if («role_ == Role::joined && joined_with_ != h.incarnation») seek", "false"))
mutant("peer-that-left-stays-joined", "A node stays joined although the peer's heartbeats show that the peer has left the term.",
       (MEMBERSHIP, "if («terms_.granted() == terms_.joined() && newer») seek", "false"))

# ---- the slot and the cycle --------------------------------------------------------------------------------------------------------

mutant("write-counts-from-its-end", "A permit from the disk is counted from the end of the cycle, not from the start of the write.",
       (ARBITRATION, "become_alone(now, «done.started», out);", "now.mono"),
       (ARBITRATION, "disk_is_a_vote()) renew_permit(now, «done.started» + P(), out);", "now.mono"),
       (ARBITRATION, "if («now.mono < done.started + P()» && disk_is_a_vote()) renew_permit", "true"),
       (ARBITRATION, "} else if («now.mono < done.started + P()» && may_claim()) {", "true"))
mutant("read-counts-from-its-start", "The waits begin at the start, not at the end, of the first cycle that read the peer's slot.",
       (ARBITRATION, "note_peer_slot(«now», done.peer);", "Now{done.started}"))
mutant("last-read-counts-from-its-end",
       "The peer's slot is considered unchanged until the end, not the start, of the latest cycle.",
       (ARBITRATION, "!retired(y.alone_term) && !quiet(«done.started»)) return;", "now.mono"),
       (ARBITRATION, "!retired(y.alone_term) && !quiet(«done.started»)) {\n        if (lost)", "now.mono"))
mutant("failed-cycle-counts-as-read", "A failed disk cycle is treated as a cycle that read an empty slot.",
       (ARBITRATION, "if («!done.ok») { disk_.note_failed_cycle", "false"))
mutant("no-read-after-an-error", "After a disk error, a node writes its slot without reading the slot first.",
       (DISK, "error_ = done.error; «stale_ = true;»", ""))
mutant("own-slot-not-learned", "A new process does not read from its own slot which alone-term the node has already written.",
       (TERMS, "«published_alone_ = std::max(published_alone_, own.alone_term);»", ""))
mutant("alone-term-goes-back", "A seeking node writes 0 as its alone-term.",
       (ARBITRATION, "s.alone_term = «terms_.published_alone()»;", "role_ == Role::alone || step_ == Step::two ? terms_.published_alone() : Term{0}"))
mutant("claim-told-that-nobody-wrote",
       "A new incarnation publishes an alone-term that was only stored in advance and never claimed.",
       (ARBITRATION, "s.alone_term = «terms_.published_alone()»;", "terms_.alone()"))
mutant("late-alone-cycle-counts-after-joining", "A node uses the result of a disk cycle that began before the node's role changed.",
       (ARBITRATION, "} else if («f.stint == stint_») {", "true"))
mutant("area-that-the-slot-names-is-overwritten", "A new decision overwrites the decision that the slot names.",
       (REPLICATION, "= «membership.own_slot().area == 0 ? 1 : 0»;", "membership.own_slot().area == 0 ? 0 : 1"))
mutant("area-of-an-unsettled-slot-is-written",
       "A decision is written to the disk while the node does not know which area its slot names.",
       (REPLICATION, "if (!owed || id_of(stored_) < owed->id || «!membership.slot_settled()» || disk_store_id_", "false"))

# ---- the stop mark -----------------------------------------------------------------------------------------------------------------

mutant("stop-mark-while-running", "The stop mark is written while a resource is running.",
       (ARBITRATION, "s.stopped_term = «role_ == Role::seeking && !around.anything_running && !permitted(now)» ?", "role_ == Role::seeking"))
mutant("stop-mark-with-a-permit", "The stop mark is written while the permit is valid.",
       (ARBITRATION, "!around.anything_running && «!permitted(now)» ?", "true"))
mutant("stop-mark-names-a-term-only-seen",
       "The stop mark names the highest term seen, not a term in which the node was joined or alone.",
       (ARBITRATION, "!permitted(now) ? «std::max(terms_.was_in(), terms_.published_alone())» : 0;", "terms_.wanted().highest"))
mutant("stop-mark-forgets-a-lost-claim", "A node that claimed the disk and lost writes a stop mark that is too low to be accepted.",
       (ARBITRATION, "!permitted(now) ? «std::max(terms_.was_in(), terms_.published_alone())» : 0;", "terms_.was_in()"))
mutant("claim-looks-like-a-stop-mark", "The write that claims the disk also contains a stop mark.",
       (ARBITRATION, "«f.mine.stopped_term = 0;»", ""))
mutant("stop-mark-names-an-incarnation",
       "A stop mark from the peer's current incarnation is accepted regardless of the mark's term.",
       (MEMBERSHIP, "peer_slot_.stopped_term > 0 && «peer_slot_.stopped_term >= peer_slot_.alone_term &&\n                        peer_slot_.stopped_term >= terms_.last_joined()»;",
        "peer_slot_.incarnation == peer_view_.incarnation()"))
mutant("stop-mark-below-the-last-joined-term-counts",
       "A stop mark is accepted although this node has since been joined in a higher term.",
       (MEMBERSHIP, "«peer_slot_.stopped_term >= terms_.last_joined()»;", "true"))
mutant("stop-mark-below-the-alone-term-counts", "A stop mark is accepted although the peer has since claimed a higher term.",
       (MEMBERSHIP, "peer_slot_.stopped_term > 0 && «peer_slot_.stopped_term >= peer_slot_.alone_term» &&", "true"))
mutant("last-joined-term-forgotten", "A new process forgets the last term in which the node was joined.",
       (TERMS, "«last_joined_ = stored.joined;»", "last_joined_ = 0;"))

# ---- terms and arbitration -----------------------------------------------------------------------------------------------------------

mutant("term-chosen-before-the-read", "The term is chosen before step 1 has read the disk, and is kept when a higher term appears.",
       (ARBITRATION, "«if (terms_.accepting() != 0) return;»", "if (terms_.accepting() != 0) return;\n        if (terms_.claim() == 0) terms_.choose_claim(self_.node);"),
       (TERMS, "if (claim_ != 0 && «(written || claim_ > foreign_)») return;", "(static_cast<void>(written), true)"))
mutant("claim-not-stored-first", "`alone` is written to the quorum disk before the term is stored locally.",
       (ARBITRATION, "Step::two) { terms_.choose_claim(self_.node); «if (terms_.durable().highest < terms_.claim() || terms_.durable().alone < terms_.claim()) return;»", ""))
mutant("claim-neither-stored-nor-learned",
       "`alone` is written before the term is stored, and a new process does not read the term from its slot.",
       (ARBITRATION, "Step::two) { terms_.choose_claim(self_.node); «if (terms_.durable().highest < terms_.claim() || terms_.durable().alone < terms_.claim()) return;»", ""),
       (TERMS, "«alone_ = std::max(alone_, own.alone_term);»", ""),
       (ARBITRATION, "terms_.see(«std::max({done.own.alone_term, done.own.stopped_term, done.peer.alone_term, done.peer.stopped_term})»);",
        "std::max({done.peer.alone_term, done.peer.stopped_term})"))
mutant("step-1-blind-to-alone", "Step 1 of arbitration does not wait for a peer that is alone.",
       (ARBITRATION, "«if (y.state == Role::alone && !retired(y.alone_term) && !quiet(done.started)) return;»", ""))
mutant("step-2-blind-to-alone", "Step 2 of arbitration ignores that the peer is alone.",
       (ARBITRATION, "if («y.state == Role::alone && !retired(y.alone_term) && !quiet(done.started)») {\n        if (lost)", "false"))
mutant("step-2-blind-to-higher", "Step 2 of arbitration ignores that the peer's alone-term is higher.",
       (ARBITRATION, "bool const lost = «y.alone_term > terms_.alone()»;", "false"))
mutant("step-2-without-its-read", "Step 2 of arbitration ignores the peer's slot completely.",
       (ARBITRATION, "if («y.state == Role::alone && !retired(y.alone_term) && !quiet(done.started)») {\n        if (lost)", "false"),
       (ARBITRATION, "bool const lost = «y.alone_term > terms_.alone()»;", "false"))
mutant("alone-blind-to-higher", "A node that is alone ignores that the peer's alone-term is higher.",
       (ARBITRATION, "if («peer_slot_.alone_term > terms_.alone()» && !is_last_node()) {", "false"))
mutant("waits-carried-over", "Disk reads from before a node became seeking shorten the node's waits.",
       (MEMBERSHIP, "«peer_slot_known_ = false;\n    peer_slot_seen_ = forever;»", ""))
mutant("retired-without-a-grant", "Joining retires the peer's alone-term, even without a grant from the peer.",
       ("membership.hpp", "return alone_term < «terms_.granted()»;", "terms_.joined()"))
mutant("less-fit-goes-at-once", "The less fit node does not let its peer claim the disk first.",
       (ARBITRATION, "&& «beats_to_wait() != 0 && y.beat < baseline_beat_ + beats_to_wait()») {", "false"))
mutant("slowest-cycle-ends-the-wait", "The less fit node stops waiting for its peer because of one slow cycle in the past.",
       (MEMBERSHIP, "- around.timing.heartbeat - 3 * «disk_.last_latency()»;", "cycle_p99()"))
mutant("blank-disk-votes", "A quorum disk that the decision does not list gives permits.",
       (ARBITRATION, "if (now.mono < done.started + P() && «disk_is_a_vote()») renew_permit", "true"),
       (ARBITRATION, "if («!forced_ && !disk_is_a_vote()» && !watches_disk()) return;", "false"))
mutant("blank-store-claims", "A node enters step 2 of arbitration although the decision does not list the node's store.",
       (MEMBERSHIP, "return «(listed() || no_cluster_yet())» && disk_is_a_vote()", "true"))
mutant("forced-against-a-living-peer",
       "A node under forced quorum stays alone although the peer reports that it is joined or alone.",
       (MEMBERSHIP, "if («((forced_ && !by_my_offer) || old_copy) && h.role != Role::seeking») {", "false"))

# ---- takeover ------------------------------------------------------------------------------------------------------------------------

mutant("takeover-without-slot-wait",
       "A node takes over without waiting for the end of a permit that the peer may have from the disk.",
       (MEMBERSHIP, "return «std::max(by_link, takeover_slot_seen_ + P_drift())»;", "by_link"))
mutant("takeover-without-link-wait",
       "A node takes over without waiting for the end of a permit that this node granted to the peer.",
       (MEMBERSHIP, "Instant const by_link = «r_last_ + P_drift()»;", "alone_since_"))

# ---- rejoin --------------------------------------------------------------------------------------------------------------------------

mutant("offer-said-before-stored", "An offer is sent before its term is stored.",
       (MEMBERSHIP, "bool const said = offer_.term != 0 && «terms_.durable().highest >= offer_.term && terms_.durable().joined >= offer_.term»;", "true"))
mutant("offer-accepted-before-stored", "An offer is accepted before its term is stored.",
       (REJOIN, "«if (terms_.durable().highest < terms_.accepting() || terms_.durable().joined < terms_.accepting()) return;»", ""))
mutant("offer-below-the-stored-term-accepted", "A node accepts an offer whose term is lower than a term that the node has stored.",
       (REJOIN, "leader_of(t) == h.from && «t >= terms_.wanted().highest && t > terms_.was_in() && t > terms_.alone()» &&", "true"),
       (REJOIN, "if («terms_.wanted().highest > t || terms_.alone() >= t») return;", "false"))
mutant("offer-to-another-incarnation-accepted", "A node accepts an offer that was addressed to the node's previous incarnation.",
       (REJOIN, "bool const good = t != 0 && «h.offer.to == self_.incarnation && h.echo.incarnation == self_.incarnation» &&", "true"))
mutant("joined-before-the-grant",
       "The offering node becomes joined when the peer has seen the offer, before the peer sends a grant.",
       (MEMBERSHIP, "role_ != Role::joined && «h.role == Role::joined && h.own == offer_.term» &&", "h.highest >= offer_.term"))
mutant("offer-never-void", "An offer that the peer can no longer accept is not replaced.",
       (MEMBERSHIP, "} else if («offer_.term != 0 && newer && (h.highest > offer_.term || h.own >= offer_.term)») {", "false"))
mutant("both-offer", "The node with the older decision also makes an offer.",
       (REJOIN, "return «around.newest > peer().newest || (around.newest == peer().newest && first)»;", "(static_cast<void>(first), true)"))
mutant("blank-store-offers", "A node with an empty store makes an offer.",
       (REJOIN, "if («!can_be_joined_again()») return false;", "false"))
mutant("peer-awaited-for-ever", "A node never claims the disk while heartbeats arrive, even if the peer never joins.",
       (REJOIN, "return «std::min(heard_until, until)»;", "(static_cast<void>(until), heard_until)"))
mutant("claims-too-late-for-what-runs",
       "A node waits so long for its peer to join that winning the disk can no longer keep the resources online.",
       (REJOIN, "if («serves && around.anything_online») until", "false"))
mutant("forced-decisions-given-up",
       "Without a sync channel, a node continues alone and discards the peer's decisions from forced quorum.",
       (REJOIN, "return «theirs > std::max({around.newest, disk_.own_slot().newest, disk_.peer_slot().newest})»;", "false"))
mutant("leader-stays-joined-in-vain",
       "A leader whose first decision never reaches the follower stays joined, so the follower keeps waiting.",
       ("membership.hpp", "|| («peer().newest.term < terms_.joined()» && may_claim())", "false"))
mutant("claims-before-who-knows-more",
       "Without a sync channel, a node claims the disk first although a decision of the peer would be lost.",
       (REJOIN, "if («!around.can_talk && !around.anything_online && peer().disk_ok && peer_decided_apart()») until", "false"))
mutant("a-proposal-hides-what-was-forced",
       "Without a sync channel, a node discards the peer's forced decision once the peer has proposed a newer decision.",
       (REJOIN, "? «peer_brought_» :", "DecisionId{}"))
mutant("joined-without-a-channel", "The nodes join although the sync channel is down, and then cannot commit decisions.",
       (REJOIN, "!i_offer() || «prefers_to_be_alone(now)») {", "false"))
mutant("joined-in-vain-for-ever",
       "Nodes that joined without a sync channel while the disk was down stay joined after the disk returns.",
       (MEMBERSHIP, "else if («joined_in_vain() && can_be_alone(now) && now.mono - joined_since_ >= talk_patience()») seek", "false"))
mutant("joined-with-another-cluster",
       "A node with the state of a former cluster may join, and that node's old decisions take effect.",
       (REJOIN, "!abstains_ && «!peer_is_of_another_cluster()» &&", "true"), (REJOIN, "|| «peer_is_of_another_cluster()» || peer_view_.incarnation() == 0 ||", "false"))
mutant("claim-of-an-old-look",
       "After storing the term has taken a long time, a node claims the disk without reading the disk again.",
       (ARBITRATION, "if («now.mono - looked_ > 2 * around.timing.heartbeat») f.step", "false"))
mutant("forced-beside-a-peer-with-quorum", "Quorum is forced although a heartbeat has meanwhile shown that the peer has quorum.",
       (MEMBERSHIP, "if («forcing_ && h.role != Role::seeking && !by_my_offer») {", "false"))

# ---- decisions -------------------------------------------------------------------------------------------------------------------------

mutant("started-before-committed", "A node that is alone acts on a decision that only the node's own store has.",
       (REPLICATION, "id_of(stored_) >= proposed_->id && «(membership.by_itself() || membership.confirmed_on_disk() >= proposed_->id)») commit", "true"))
mutant("committed-at-one-store", "A leader acts on a decision as soon as the leader's own store has the decision.",
       (REPLICATION, "if («alone_ && proposed_ && id_of(stored_) >= proposed_->id && (membership.by_itself() || membership.confirmed_on_disk() >= proposed_->id)») commit",
        "proposed_ && id_of(stored_) >= proposed_->id"))
mutant("follower-acts-before-it-stored", "A follower acts on a decision before storing the decision.",
       (REPLICATION, "if (m.decision->id > id_of(to_store_)) «to_store_ = m.decision;»", "{ to_store_ = acting_ = m.decision; confirmed_ = true; }"))
mutant("leader-sends-before-it-stored", "The leader sends a decision to the follower before storing the decision.",
       (REPLICATION, "bool const due = proposed_ && «id_of(stored_) >= proposed_->id» && sent_", "true"))
mutant("newest-on-disk-not-learned", "A new leader that is alone does not adopt the newest decision on the disk.",
       (REPLICATION, "«if (e.newest && e.newest->id > id_of(base_)) base_ = e.newest;»", ""))
mutant("newest-of-follower-not-learned", "A new leader that is joined does not adopt the follower's newest decision.",
       (REPLICATION, "«if (follower_.decision && follower_.decision->id > id_of(base_)) base_ = follower_.decision;\n    if (follower_.stored > id_of(base_)) return;»", ""))
mutant("leads-without-learning", "A new leader that is joined decides before the follower has reported its newest decision.",
       (REPLICATION, "leading_ == 0 || learned_ || «follower_.term != leading_») return;", "false"))
mutant("older-term's-decision-stored", "A node stores a decision of a term that has ended.",
       (REPLICATION, "if («id_of(to_store_) != asked_ && to_store_->id.term != membership.term()») to_store_", "false"))
mutant("decision-of-another-term-stored", "A follower stores a decision of a term in which the follower is not joined.",
       (REPLICATION, "!membership.leads() && «m.term == membership.term()» && m.decision", "true"),
       (REPLICATION, "if («id_of(to_store_) != asked_ && to_store_->id.term != membership.term()») to_store_", "false"))
mutant("follower-gets-the-first-decision-before-the-disk",
       "A new pair's first decision is sent to the follower before it is written to the disk.",
       (REPLICATION, "bool const disk_first = «membership.surroundings().seed_disk && !membership.seeded()»;", "false"))

# ---- moves, starts and stops -------------------------------------------------------------------------------------------------------------

mutant("forced-decisions-not-on-the-disk", "Decisions made under forced quorum are not written to the disk when the disk returns.",
       (REPLICATION, "return «lacks_it ? base_ : nullptr»;", "nullptr"))
mutant("force-ends-before-the-disk-knows",
       "The first disk cycle ends forced quorum, although the disk lacks the decisions made meanwhile.",
       (ARBITRATION, "if (!disk_is_a_vote() || «confirmed_ < around.newest» ||", "false"))
mutant("force-ends-with-a-longer-permit",
       "Forced quorum ends while the node's permit still lasts longer than a permit from the disk.",
       (ARBITRATION, "|| «done.started + P() < permit_end_») return;", "false"))
mutant("operator's-word-ends-with-the-force",
       "When the disk returns, the node forgets the operator's confirmation that the peer is off.",
       (ARBITRATION, "forced_ = false;\n    «off_in_ = stint_;»", ""))
mutant("own-offer-taken-for-a-right",
       "A node under forced quorum stops everything when the peer accepts this node's offer too late.",
       (MEMBERSHIP, "(forced_ && «!by_my_offer») ||", "true"))
mutant("fences-who-was-stopped", "With always=\"yes\", a node that was stopped cleanly is fenced.",
       ("fencing.cpp", "bool const always = «v.lost» &&", "true"))
mutant("fences-for-nothing", "A lost node is fenced for a group that the surviving node would not start anyway.",
       ("fencing.cpp", "return «!v.leaving && !v.acting->paused[at(other(v.peer))]» && d !=", "true"))
mutant("storage-fence-shortens-the-permit",
       "A fence device that cuts only storage is called and trusted while the peer's permit may still be valid.",
       ("fencing.cpp", "if («storage && now.mono <= v.alone_since + v.peer_permit») return;", "false"))
mutant("forced-for-good", "Forced quorum continues after the node was frozen until its permit expired.",
       (MEMBERSHIP, "heartbeat_owed_ = true;\n    «forcing_ = forced_ = false;»", "forcing_ = false;"))

# ---- fencing -------------------------------------------------------------------------------------------------------------------

mutant("fenced-in-another-time-as-alone",
       "A fence device's late confirmation is accepted although this node lost its permit after the request.",
       (MEMBERSHIP, "permitted(now) && «alone_since_ == asked_as_alone_since») off_in_", "true"),
       (FENCING, "if («v.alone_since != asked_since_») {", "false"))
mutant("power-cut-of-who-is-heard",
       "A peer that still sends heartbeats is fenced before it has had time to stop and write its stop mark.",
       (FENCING, "if («!ordered_ && now.mono < v.patient_until») return;", "false"))
mutant("once-off-always-off", "A confirmation that the peer is off stays valid whenever this node becomes alone again.",
       (MEMBERSHIP, "return marked || forced_ || «off_in_ == stint_»;", "off_in_ != 0"))

# ---- what can't be stopped -----------------------------------------------------------------------------------------------------

mutant("abstaining-node-takes-an-offer",
       "A node that has stepped down accepts an offer while the decision still assigns the group to that node.",
       (REJOIN, "t > terms_.alone() && «!abstains_» && !peer_is", "true"), (REJOIN, "if (abstains_ || «peer().abstains» || peer_is_of_another_cluster() || peer_view_.incarnation()", "false"))
mutant("peer-waits-for-one-that-abstains",
       "A node that receives echoes waits for a join, although the peer abstains and accepts no offer.",
       (REJOIN, "if (peer_view_.incarnation() == 0 || abstains_ || «peer().abstains» || peer_is_of", "false"))
mutant("claims-what-it-cannot-use",
       "A node that cannot start resources wins the quorum disk, so the peer cannot run resources either.",
       (MEMBERSHIP, "disk_is_a_vote() && «around.can_start» && !abstains_", "true"))

# ---- a worker that goes on, a disk that was put in, and policy ------------------------------------------------------------------

mutant("standby-that-goes-on-goes-first",
       "A standby whose restarted worker receives no heartbeats considers itself the fitter node.",
       (MEMBERSHIP, "if («peer_view_.heard_at() == long_ago») return !around.owns_groups;", "false"))
mutant("old-copy-believed-beside-the-peer", "A node acts as the only vote although the peer reports quorum or a newer decision.",
       (ARBITRATION, "if (peer_heard(now)) return «peer().role == Role::seeking && (peer().newest <= around.newest || peer_is_of_another_cluster())»;", "true"))
mutant("old-copy-believed-beside-the-disk", "A node acts as the only vote although the disk has a newer decision.",
       (ARBITRATION, "if («disk_.ok() && std::max(disk_.own_slot().newest, disk_.peer_slot().newest) > around.newest») return false;", "false"))
mutant("only-vote-takes-over-at-once", "The node that is the only vote takes over before the permits that it granted have expired.",
       (MEMBERSHIP, "if (only_vote()) return «by_link»;", "long_ago"))
mutant("unnamed-area-kept", "A disk area stays reserved for a decision that the slot did not name in time.",
       (REPLICATION, "blocked_ = {};\n    «membership.unstage_decision();»", ""))

# ---- another configuration while the cluster runs -------------------------------------------------------------------------------

mutant("decides-below-a-later-term", "A node that is alone builds on a decision that the peer made in a later term.",
       (REPLICATION, "if («e.newest && e.newest->id.term > leading_» && !membership.forced())", "false"))

# ---- a machine that stands still, and a peer that hears nothing of this node but heartbeats ----------------------------------------

mutant("standstill-not-noticed", "A machine that was paused does not detect the pause from the peer's clock.",
       (MEMBERSHIP, "if («lost == Duration{0}») return;", "true"))
mutant("standstill-by-the-receipt",
       "The upper bound for the peer's clock is calculated from the arrival time, so a late packet distorts the bound.",
       ("peer_clock.hpp", "Duration const most = «h.sent - h.echoed»;", "h.sent - h.now"))
mutant("rest-of-a-standstill-untold",
       "The last part of a pause is not subtracted from the permit if that part is shorter than a heartbeat interval.",
       ("peer_clock.hpp", "else if («known_ && !awake_» && least", "false"))
mutant("standstill-of-long-ago-counts",
       "A pause that is detected only when heartbeats return ends a permit that the disk gave after the pause.",
       (MEMBERSHIP, "if («permit_end_ - around.timing.longest_permit() > std::max(peer_view_.last_echo(), newest_echoed_)») { doubted_at_", "false"))
mutant("echo-of-before-a-standstill-grants", "A grant that echoes a heartbeat from before a pause renews the permit.",
       (MEMBERSHIP, "h.echo.sent > now.mono || «h.echo.sent <= peer_view_.clock().asleep()») return;", "false"))
mutant("joins-with-what-was-taken-over",
       "After a pause, a node joins a restarted peer and keeps running resources that the peer has taken over.",
       (REJOIN, "if («permitted(now) && joined_with_ != peer_view_.incarnation()» && peer().newest.term", "false"))
mutant("joins-with-a-doubted-permit",
       "A node that was paused with a permit from the disk joins and keeps running resources that the peer has taken over.",
       (MEMBERSHIP, "if («permit_is_doubted(now)» && h.newest.term > around.newest.term)", "false"))
mutant("joined-with-whom-is-forgotten",
       "A restarted worker assumes that its permit came from the peer incarnation that sent the last heartbeat.",
       (MEMBERSHIP, "joined_with_ = «resume.role == Role::joined || resume.joined_with == 0» ? ", "true"))
mutant("unheard-waits-for-an-answer", "Without a sync channel, a decision that both nodes have stored is never committed.",
       (REPLICATION, "!= Role::joined || «membership.surroundings().can_talk» || id_of(stored_)", "true"))
mutant("any-heartbeat-commits",
       "Without a sync channel, a leader commits its decision regardless of which decision the follower has stored.",
       (REPLICATION, "sync::DecisionStored{term, «follower.newest»}", "id_of(stored_)"))
mutant("any-heartbeat-confirms",
       "Without a sync channel, a leader's new worker acts on a decision that only the leader's store has.",
       (REPLICATION, "if («follower.newest == id_of(acting_)») confirmed_", "true"))
mutant("unheard-begins-a-move", "Without a sync channel, a node stops a running group for a move that cannot be completed.",
       (REPLICATION, "|| «needs_another(*stored_, *acting_)»)) return;", "false"))
mutant("hands-nothing-down",
       "A node that cannot store data never writes a decision found in its store to the disk, and so never steps down.",
       (REPLICATION, "if («membership.handing_down()» && membership.disk_votes()) return acting_;", "false"))
mutant("joined-hands-nothing-down", "A joined node's slot never names the decision that the node saves before stepping down.",
       (ARBITRATION, "&& !«handing_down_due()»)", "false"))
