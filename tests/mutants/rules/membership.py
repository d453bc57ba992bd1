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

mutant("no-rho", "waits P where it must wait P(1+rho)",
       ("spec.hpp", "return «permit + permit * rho_permille / 1000»;", "permit"))
mutant("permit-from-receipt", "a grant's permit counts from its receipt, not from the echoed send time",
       (MEMBERSHIP, "renew_permit(now, «h.echo.sent» + P(), out);", "now.mono"))
mutant("echo-counts-while-not-joined", "a late grant renews the permit of a node that seeks",
       (MEMBERSHIP, "if («role_ == Role::joined») {\n        r_last_ = now.mono;", "role_ != Role::alone"))
mutant("echo-of-a-seeking-peer-grants", "any echo is a grant, whatever role it comes from",
       (MEMBERSHIP, "bool const grants = «h.role == Role::joined» && h.own == terms_.joined();", "true"))
mutant("grant-of-another-term-counts", "a grant of any term renews the permit",
       (MEMBERSHIP, "bool const grants = h.role == Role::joined && «h.own == terms_.joined()»;", "true"))
mutant("echo-of-another-incarnation-counts", "a grant that echoes a predecessor's heartbeat counts",
       (MEMBERSHIP, "if («h.echo.incarnation != self_.incarnation» || h.echo.sent > now.mono ||", "false"))
mutant("echo-from-the-future-counts", "a grant that echoes a time that hasn't come yet counts",
       (MEMBERSHIP, "if (h.echo.incarnation != self_.incarnation || «h.echo.sent > now.mono» ||", "false"))
mutant("grant-of-another-process-counts", "joined with one incarnation, it takes grants of any",
       (MEMBERSHIP, "if («h.incarnation != joined_with_») return;", "false"))
mutant("r-last-not-moved", "hearing the peer while joined doesn't move r_last",
       (MEMBERSHIP, "«r_last_ = now.mono;»\n        heard_while_joined", ""))
mutant("r-last-not-moved-by-joining", "joining doesn't move r_last",
       (MEMBERSHIP, "«r_last_ = last_grant_ = joined_since_ = now.mono;»", "last_grant_ = joined_since_ = now.mono;"))
mutant("r-last-not-at-the-start", "a new process doesn't count its own start as r_last",
       (MEMBERSHIP, "seeking_since_(now.mono) { «next_heartbeat_ = now.mono;»", "next_heartbeat_ = now.mono; r_last_ = long_ago;"))
mutant("r-last-forgotten-by-a-resume", "a worker that goes on forgets r_last",
       (MEMBERSHIP, "«r_last_ = resume.r_last;»", "r_last_ = long_ago;"))
mutant("slot-wait-forgotten-by-a-resume", "a worker that goes on alone forgets since when it has seen the peer's slot",
       (MEMBERSHIP, "«takeover_slot_seen_ = resume.takeover_slot_seen;»", "takeover_slot_seen_ = long_ago;"))
mutant("suspects-packets-not-grants", "any heartbeat keeps it from suspecting the peer",
       (MEMBERSHIP, "«notice_standstill(now, h, out);»\n    terms_.see", "notice_standstill(now, h, out); last_grant_ = now.mono;"))
mutant("two-heartbeats-of-one-moment", "two heartbeats may have the same send time",
       (MEMBERSHIP, "now.mono >= next_heartbeat_) && «now.mono > last_sent_») {", "true"))
mutant("alone-beyond-its-permit", "a node stays alone when its permit has ended",
       (MEMBERSHIP, "if («!permitted(now)») seek(now, ReasonCode::quorum_disk_timed_out", "false"))
mutant("permit-given-back-in-silence", "guard and gate aren't told that the permit is given up",
       (MEMBERSHIP, "permit_end_ = long_ago;\n    «out.push_back(effect::Permit{long_ago});»", "static_cast<void>(out);"))

# ---- whose heartbeat it is -------------------------------------------------------------------------------------------------------

mutant("unproven-incarnation-counts", "an incarnation counts as the peer's before it has echoed this node's",
       (MEMBERSHIP, "if («!names_me») { peer_view_.greet", "false"))
mutant("former-incarnation-counts", "a late packet of an incarnation that is over makes it the peer again",
       (MEMBERSHIP, "if («names_me && answers <= peer_view_.last_echo()») return;", "false"))
mutant("joined-with-whoever-comes", "stays joined when the peer is another incarnation",
       (MEMBERSHIP, "if («role_ == Role::joined && joined_with_ != h.incarnation») seek", "false"))
mutant("peer-that-left-stays-joined", "stays joined when the peer shows that it left the term",
       (MEMBERSHIP, "if («terms_.granted() == terms_.joined() && newer») seek", "false"))

# ---- the slot and the cycle --------------------------------------------------------------------------------------------------------

mutant("write-counts-from-its-end", "a disk permit counts from the cycle's end, not from its write's start",
       (ARBITRATION, "become_alone(now, «done.started», out);", "now.mono"),
       (ARBITRATION, "disk_is_a_vote()) renew_permit(now, «done.started» + P(), out);", "now.mono"),
       (ARBITRATION, "if («now.mono < done.started + P()» && disk_is_a_vote()) renew_permit", "true"),
       (ARBITRATION, "} else if («now.mono < done.started + P()» && may_claim()) {", "true"))
mutant("read-counts-from-its-start", "the waits count from the start of the cycle that read the slot first, not from its end",
       (ARBITRATION, "note_peer_slot(«now», done.peer);", "Now{done.started}"))
mutant("last-read-counts-from-its-end", "a slot is quiet up to the end of the last read, not to its cycle's start",
       (ARBITRATION, "!retired(y.alone_term) && !quiet(«done.started»)) return;", "now.mono"),
       (ARBITRATION, "!retired(y.alone_term) && !quiet(«done.started»)) {\n        if (lost)", "now.mono"))
mutant("failed-cycle-counts-as-read", "a cycle that failed counts as one that read an empty slot",
       (ARBITRATION, "if («!done.ok») { disk_.note_failed_cycle", "false"))
mutant("no-read-after-an-error", "it writes again after an error without having read",
       (DISK, "error_ = done.error; «stale_ = true;»", ""))
mutant("own-slot-not-learned", "a new process doesn't learn from its slot what it has told the peer",
       (TERMS, "«published_alone_ = std::max(published_alone_, own.alone_term);»", ""))
mutant("alone-term-goes-back", "a seeking node's slot forgets its alone-term",
       (ARBITRATION, "s.alone_term = «terms_.published_alone()»;", "role_ == Role::alone || step_ == Step::two ? terms_.published_alone() : Term{0}"))
mutant("claim-told-that-nobody-wrote", "a new incarnation tells the peer of a claim that was only stored ahead",
       (ARBITRATION, "s.alone_term = «terms_.published_alone()»;", "terms_.alone()"))
mutant("late-alone-cycle-counts-after-joining", "a cycle that was started in another role counts",
       (ARBITRATION, "} else if («f.stint == stint_») {", "true"))
mutant("area-that-the-slot-names-is-overwritten", "a decision is written over the one that the slot names",
       (REPLICATION, "= «membership.own_slot().area == 0 ? 1 : 0»;", "membership.own_slot().area == 0 ? 0 : 1"))
mutant("area-of-an-unsettled-slot-is-written", "a decision is written while it isn't certain which area the slot names",
       (REPLICATION, "if (!owed || id_of(stored_) < owed->id || «!membership.slot_settled()» || disk_store_id_", "false"))

# ---- the stop mark -----------------------------------------------------------------------------------------------------------------

mutant("stop-mark-while-running", "the slot says stopped while something runs",
       (ARBITRATION, "s.stopped_term = «role_ == Role::seeking && !around.anything_running && !permitted(now)» ?", "role_ == Role::seeking"))
mutant("stop-mark-with-a-permit", "the slot says stopped while the permit holds",
       (ARBITRATION, "!around.anything_running && «!permitted(now)» ?", "true"))
mutant("stop-mark-names-a-term-only-seen", "the mark names the highest term seen, not one it was joined or alone in",
       (ARBITRATION, "!permitted(now) ? «std::max(terms_.was_in(), terms_.published_alone())» : 0;", "terms_.wanted().highest"))
mutant("stop-mark-forgets-a-lost-claim", "who claimed the disk and lost leaves a mark that doesn't count",
       (ARBITRATION, "!permitted(now) ? «std::max(terms_.was_in(), terms_.published_alone())» : 0;", "terms_.was_in()"))
mutant("claim-looks-like-a-stop-mark", "the write that claims the disk says that all is stopped",
       (ARBITRATION, "«f.mine.stopped_term = 0;»", ""))
mutant("stop-mark-names-an-incarnation", "the mark counts for the peer's incarnation, whatever the term",
       (MEMBERSHIP, "peer_slot_.stopped_term > 0 && «peer_slot_.stopped_term >= peer_slot_.alone_term &&\n                        peer_slot_.stopped_term >= terms_.last_joined()»;",
        "peer_slot_.incarnation == peer_view_.incarnation()"))
mutant("stop-mark-below-the-last-joined-term-counts", "the mark counts though this node was joined in a higher term since",
       (MEMBERSHIP, "«peer_slot_.stopped_term >= terms_.last_joined()»;", "true"))
mutant("stop-mark-below-the-alone-term-counts", "the mark counts though the peer claimed a higher term since",
       (MEMBERSHIP, "peer_slot_.stopped_term > 0 && «peer_slot_.stopped_term >= peer_slot_.alone_term» &&", "true"))
mutant("last-joined-term-forgotten", "a new process doesn't know in which term its predecessor was joined",
       (TERMS, "«last_joined_ = stored.joined;»", "last_joined_ = 0;"))

# ---- terms and arbitration -----------------------------------------------------------------------------------------------------------

mutant("term-chosen-before-the-read", "the term is chosen before step 1 has read anything, and kept though a higher one appears",
       (ARBITRATION, "«if (terms_.accepting() != 0) return;»", "if (terms_.accepting() != 0) return;\n        if (terms_.claim() == 0) terms_.choose_claim(self_.node);"),
       (TERMS, "if (claim_ != 0 && «(written || claim_ > foreign_)») return;", "(static_cast<void>(written), true)"))
mutant("claim-not-stored-first", "`alone` is written before its term is stored",
       (ARBITRATION, "Step::two) { terms_.choose_claim(self_.node); «if (terms_.durable().highest < terms_.claim() || terms_.durable().alone < terms_.claim()) return;»", ""))
mutant("claim-neither-stored-nor-learned", "`alone` is written before its term is stored, and a new process doesn't learn it from its slot",
       (ARBITRATION, "Step::two) { terms_.choose_claim(self_.node); «if (terms_.durable().highest < terms_.claim() || terms_.durable().alone < terms_.claim()) return;»", ""),
       (TERMS, "«alone_ = std::max(alone_, own.alone_term);»", ""),
       (ARBITRATION, "terms_.see(«std::max({done.own.alone_term, done.own.stopped_term, done.peer.alone_term, done.peer.stopped_term})»);",
        "std::max({done.peer.alone_term, done.peer.stopped_term})"))
mutant("step-1-blind-to-alone", "step 1 doesn't wait for a peer that is alone",
       (ARBITRATION, "«if (y.state == Role::alone && !retired(y.alone_term) && !quiet(done.started)) return;»", ""))
mutant("step-2-blind-to-alone", "step 2 doesn't see that the peer is alone",
       (ARBITRATION, "if («y.state == Role::alone && !retired(y.alone_term) && !quiet(done.started)») {\n        if (lost)", "false"))
mutant("step-2-blind-to-higher", "step 2 doesn't see that the peer's alone-term is higher",
       (ARBITRATION, "bool const lost = «y.alone_term > terms_.alone()»;", "false"))
mutant("step-2-without-its-read", "step 2 doesn't look at what it reads",
       (ARBITRATION, "if («y.state == Role::alone && !retired(y.alone_term) && !quiet(done.started)») {\n        if (lost)", "false"),
       (ARBITRATION, "bool const lost = «y.alone_term > terms_.alone()»;", "false"))
mutant("alone-blind-to-higher", "a node that is alone doesn't see that the peer's alone-term is higher",
       (ARBITRATION, "if («peer_slot_.alone_term > terms_.alone()») {", "false"))
mutant("waits-carried-over", "what was read before this seeking counts for its waits",
       (MEMBERSHIP, "«peer_slot_known_ = false;\n    peer_slot_seen_ = forever;»", ""))
mutant("retired-without-a-grant", "an alone-term is retired by joining, without a grant of the peer's",
       ("membership.hpp", "return alone_term < «terms_.granted()»;", "terms_.joined()"))
mutant("less-fit-goes-at-once", "the less fit node doesn't let the other go first",
       (ARBITRATION, "if («less_fit() && y.beat < baseline_beat_ + 3») {", "false"))
mutant("blank-disk-votes", "a disk that isn't listed gives permits",
       (ARBITRATION, "if (now.mono < done.started + P() && «disk_is_a_vote()») renew_permit", "true"),
       (ARBITRATION, "if («!forced_ && !disk_is_a_vote()») return;", "false"))
mutant("blank-store-claims", "a node whose store isn't listed enters step 2",
       (MEMBERSHIP, "return «(listed() || no_cluster_yet())» && disk_is_a_vote()", "true"))
mutant("forced-against-a-living-peer", "a forced node stays alone though the peer shows that it has a right",
       (MEMBERSHIP, "if («((forced_ && !by_my_offer) || old_copy) && h.role != Role::seeking») {", "false"))

# ---- takeover ------------------------------------------------------------------------------------------------------------------------

mutant("takeover-without-slot-wait", "takes over without waiting for what the peer may hold from the disk",
       (MEMBERSHIP, "return «std::max(by_link, takeover_slot_seen_ + P_drift())»;", "by_link"))
mutant("takeover-without-link-wait", "takes over without waiting for what the peer may hold from this node's grants",
       (MEMBERSHIP, "Instant const by_link = «r_last_ + P_drift()»;", "alone_since_"))

# ---- rejoin --------------------------------------------------------------------------------------------------------------------------

mutant("offer-said-before-stored", "an offer is sent before its term is stored",
       (MEMBERSHIP, "bool const said = offer_.term != 0 && «terms_.durable().highest >= offer_.term && terms_.durable().joined >= offer_.term»;", "true"))
mutant("offer-accepted-before-stored", "an offer is taken before its term is stored",
       (REJOIN, "«if (terms_.durable().highest < terms_.accepting() || terms_.durable().joined < terms_.accepting()) return;»", ""))
mutant("offer-below-the-stored-term-accepted", "an offer below a term that it has stored is taken",
       (REJOIN, "leader_of(t) == h.from && «t >= terms_.wanted().highest && t > terms_.was_in() && t > terms_.alone()» &&", "true"),
       (REJOIN, "if («terms_.wanted().highest > t || terms_.alone() >= t») return;", "false"))
mutant("offer-to-another-incarnation-accepted", "an offer that was made to its predecessor is taken",
       (REJOIN, "bool const good = t != 0 && «h.offer.to == self_.incarnation && h.echo.incarnation == self_.incarnation» &&", "true"))
mutant("joined-before-the-grant", "the offerer is joined once the peer has seen its offer, before it grants",
       (MEMBERSHIP, "role_ != Role::joined && «h.role == Role::joined && h.own == offer_.term» &&", "h.highest >= offer_.term"))
mutant("offer-never-void", "an offer that the peer can't take any more isn't replaced",
       (MEMBERSHIP, "} else if («offer_.term != 0 && newer && (h.highest > offer_.term || h.own >= offer_.term)») {", "false"))
mutant("both-offer", "the node with the older decision offers as well",
       (REJOIN, "return «around.newest > peer().newest || (around.newest == peer().newest && first)»;", "(static_cast<void>(first), true)"))
mutant("blank-store-offers", "a node with a blank store makes an offer",
       (REJOIN, "if («!can_be_joined_again()») return false;", "false"))
mutant("peer-awaited-for-ever", "as long as the peer is heard the disk isn't asked, also where it never joins",
       (REJOIN, "return «std::min(heard_until, until)»;", "(static_cast<void>(until), heard_until)"))
mutant("claims-too-late-for-what-runs", "it waits for a peer that is heard again and never joins, until a claim can't save what runs here",
       (REJOIN, "if («serves && around.anything_online») until", "false"))
mutant("forced-decisions-given-up", "who only hears heartbeats of a peer that was forced goes on without it, and undoes what it decided",
       (REJOIN, "return «theirs > std::max({around.newest, disk_.own_slot().newest, disk_.peer_slot().newest})»;", "false"))
mutant("leader-stays-joined-in-vain", "a leader whose first decision never reaches the follower stays joined, though that one waits for it to go",
       ("membership.hpp", "|| («peer().newest.term < terms_.joined()» && may_claim())", "false"))
mutant("claims-before-who-knows-more", "where only heartbeats pass, a node is first at the disk though the peer has a decision that would be lost",
       (REJOIN, "if («!around.can_talk && !around.anything_online && peer().disk_ok && peer_decided_apart()») until", "false"))
mutant("a-proposal-hides-what-was-forced", "joined in vain, a node goes on without what the peer decided by force, once that has proposed another decision",
       (REJOIN, "? «peer_brought_» :", "DecisionId{}"))
mutant("joined-without-a-channel", "a pair is joined though only heartbeats pass, and then decides nothing",
       (REJOIN, "!i_offer() || («!around.can_talk && can_be_alone(now)»)) {", "false"))
mutant("joined-in-vain-for-ever", "joined when the disk didn't answer, a pair that can't talk stays so though it does",
       (MEMBERSHIP, "else if («joined_in_vain() && can_be_alone(now) && now.mono - joined_since_ >= talk_patience()») seek", "false"))
mutant("joined-with-another-cluster", "a node with the state of a former cluster is joined, and its old decisions count",
       (REJOIN, "!abstains_ && «!peer_is_of_another_cluster()» &&", "true"), (REJOIN, "|| «peer_is_of_another_cluster()» || peer_view_.incarnation() == 0 ||", "false"))
mutant("claim-of-an-old-look", "a claim that was long in storing is written without another look at the disk",
       (ARBITRATION, "if («now.mono - looked_ > 2 * around.timing.heartbeat») f.step", "false"))
mutant("forced-beside-a-peer-with-quorum", "an operator's force is carried out though the peer is heard to have quorum by then",
       (MEMBERSHIP, "if («forcing_ && h.role != Role::seeking && !by_my_offer») {", "false"))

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
       (REPLICATION, "bool const disk_first = «membership.surroundings().seed_disk && !membership.seeded()»;", "false"))

# ---- moves, starts and stops -------------------------------------------------------------------------------------------------------------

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
mutant("forced-for-good", "a forced node that was frozen beyond its permit goes on as forced",
       (MEMBERSHIP, "heartbeat_owed_ = true;\n    «forcing_ = forced_ = false;»", "forcing_ = false;"))

# ---- fencing -------------------------------------------------------------------------------------------------------------------

mutant("fenced-in-another-time-as-alone", "a device's late word counts although this node lost its right in between",
       (MEMBERSHIP, "permitted(now) && «alone_since_ == asked_as_alone_since») off_in_", "true"),
       (FENCING, "if («v.alone_since != asked_since_») {", "false"))
mutant("power-cut-of-who-is-heard", "a peer that is heard is switched off before it could stop by itself and say so",
       (FENCING, "if («!ordered_ && now.mono < v.patient_until») return;", "false"))
mutant("once-off-always-off", "that the peer was off counts in each later time as alone",
       (MEMBERSHIP, "return marked || forced_ || «off_in_ == stint_»;", "off_in_ != 0"))

# ---- what can't be stopped -----------------------------------------------------------------------------------------------------

mutant("abstaining-node-takes-an-offer", "a node that gave up its permit takes the peer's offer while its group is still its own",
       (REJOIN, "t > terms_.alone() && «!abstains_» && !peer_is", "true"), (REJOIN, "if (abstains_ || «peer().abstains» || peer_is_of_another_cluster() || peer_view_.incarnation()", "false"))
mutant("peer-waits-for-one-that-abstains", "with an echo it waits for the link, though the peer takes no offer",
       (REJOIN, "if (peer_view_.incarnation() == 0 || abstains_ || «peer().abstains» || peer_is_of", "false"))
mutant("claims-what-it-cannot-use", "a node that can start nothing wins the quorum disk, and keeps the other one from serving",
       (MEMBERSHIP, "disk_is_a_vote() && «around.can_start» && !abstains_", "true"))

# ---- a worker that goes on, a disk that was put in, and policy ------------------------------------------------------------------

mutant("standby-that-goes-on-goes-first", "a standby whose worker was started again, and hears nobody, takes itself for the fitter one",
       (MEMBERSHIP, "if («peer_view_.heard_at() == long_ago») return !around.owns_groups;", "false"))
mutant("old-copy-believed-beside-the-peer", "by its own store nobody else can run anything, though the peer is heard to have quorum, or to know more",
       (ARBITRATION, "if (peer_heard(now)) return «peer().role == Role::seeking && (peer().newest <= around.newest || peer_is_of_another_cluster())»;", "true"))
mutant("old-copy-believed-beside-the-disk", "by its own store nobody else can run anything, though the disk knows of later decisions",
       (ARBITRATION, "if («disk_.ok() && std::max(disk_.own_slot().newest, disk_.peer_slot().newest) > around.newest») return false;", "false"))
mutant("only-vote-takes-over-at-once", "the only vote doesn't wait for permits that it gave",
       (MEMBERSHIP, "if (only_vote()) return «by_link»;", "long_ago"))
mutant("unnamed-area-kept", "what lies in an area but wasn't named in time keeps the area from being used again",
       (REPLICATION, "blocked_ = {};\n    «membership.unstage_decision();»", ""))

# ---- another configuration while the cluster runs -------------------------------------------------------------------------------

mutant("decides-below-a-later-term", "a node alone decides on top of what the other one decided in a later term",
       (REPLICATION, "if («e.newest && e.newest->id.term > leading_» && !membership.forced())", "false"))

# ---- a machine that stands still, and a peer that hears nothing of this node but heartbeats ----------------------------------------

mutant("standstill-not-noticed", "a machine that was paused doesn't notice it by the peer's clock",
       (MEMBERSHIP, "if («lost == Duration{0}») return;", "true"))
mutant("standstill-by-the-receipt", "the peer's clock is taken to be ahead by what a packet that was late says",
       ("peer_clock.hpp", "Duration const most = «h.sent - h.echoed»;", "h.sent - h.now"))
mutant("rest-of-a-standstill-untold", "what shows last of a pause stays in the permit, where it is less than a heartbeat",
       ("peer_clock.hpp", "else if («known_ && !awake_» && least", "false"))
mutant("standstill-of-long-ago-counts", "a pause that shows only when the peer is heard again ends a permit that the disk gave since",
       (MEMBERSHIP, "if («permit_end_ - P() > std::max(peer_view_.last_echo(), newest_echoed_)») { doubted_at_", "false"))
mutant("echo-of-before-a-standstill-grants", "a grant that echoes what was sent before a pause counts from then, by the clock that stood still",
       (MEMBERSHIP, "h.echo.sent > now.mono || «h.echo.sent <= peer_view_.clock().asleep()») return;", "false"))
mutant("joins-with-what-was-taken-over", "a node that was paused joins a peer that was started again, and goes on with what that took over",
       (REJOIN, "if («permitted(now) && joined_with_ != peer_view_.incarnation()» && peer().newest.term", "false"))
mutant("joins-with-a-doubted-permit", "a node that was paused while the disk gave its permit joins the other one, and goes on with what that took over",
       (MEMBERSHIP, "if («permit_is_doubted(now)» && h.newest.term > around.newest.term)", "false"))
mutant("joined-with-whom-is-forgotten", "a worker that goes on takes whom the one before it heard last for the one whose permit it has",
       (MEMBERSHIP, "joined_with_ = «resume.role == Role::joined || resume.joined_with == 0» ? ", "true"))
mutant("unheard-waits-for-an-answer", "where only heartbeats pass, what both have stored never counts",
       (REPLICATION, "!= Role::joined || «membership.surroundings().can_talk» || id_of(stored_)", "true"))
mutant("any-heartbeat-commits", "where only heartbeats pass, a leader commits whatever the follower says it has stored",
       (REPLICATION, "sync::DecisionStored{term, «follower.newest»}", "id_of(stored_)"))
mutant("any-heartbeat-confirms", "where only heartbeats pass, a leader's new worker acts on what only its own store has",
       (REPLICATION, "if («follower.newest == id_of(acting_)») confirmed_", "true"))
mutant("unheard-begins-a-move", "where only heartbeats pass, a node stops what serves for a move that can't go on",
       (REPLICATION, "|| «needs_another(*stored_, *acting_)»)) return;", "false"))
mutant("hands-nothing-down", "a node that can store nothing stays for ever for a decision that it found in its store",
       (REPLICATION, "if («membership.handing_down()» && membership.disk_votes()) return acting_;", "false"))
mutant("joined-hands-nothing-down", "a joined node's slot never names what it hands down",
       (ARBITRATION, "&& !«handing_down_due()»)", "false"))
