"""The rules of docs/protocol.md, each broken in one way: what is left out or changed, and where in clusterd/core.

An edit is (file, text, instead). The part of the text in «» is what is replaced; the rest only says where it is. It is an expression, or,
where it ends with a semicolon, statements. The text must occur once in its file. plant.py puts all edits into one copy of the core, and
a number chosen at the start of a program says which mutant it runs (chosen.cpp).
"""

MEMBERSHIP, REJOIN, ARBITRATION, REPLICATION = "membership.cpp", "rejoin.cpp", "arbitration.cpp", "replication.cpp"
NODE, LEADING, ADOPTION, CHANGE, DEPARTURE, MOVES = "node.cpp", "node_leading.cpp", "node_adoption.cpp", "node_change.cpp", "node_departure.cpp", "node_moves.cpp"
PLANNER, RECONCILER, HAPPENED, REPORTED, FENCING, WARM, AHEAD, COMMANDS = "planner.cpp", "reconciler.cpp", "reconciler_events.cpp", "reconciler_report.cpp", "fencing.cpp", "warm.cpp", "reconciler_warm.cpp", "commands.cpp"

ORDER = []  # names; a mutant's number is its place here, from 1
MUTANTS = {}  # name: (what it does, edits)


def mutant(name, what, *edits):
    assert name not in MUTANTS
    ORDER.append(name)
    MUTANTS[name] = (what, edits)


# ---- the permit ----------------------------------------------------------------------------------------------------------------

mutant("no-rho", "waits P where it must wait P(1+rho)",
       ("spec.hpp", "return «permit + permit * rho_permille / 1000»;", "permit"))
mutant("permit-from-receipt", "a grant's permit counts from its receipt, not from the echoed send time",
       (MEMBERSHIP, "renew_permit(now, «h.echo.sent» + P(), out);", "now.mono"))
mutant("echo-counts-while-not-joined", "a late grant renews the permit of a node that seeks",
       (MEMBERSHIP, "if («role_ == Role::joined») {\n        r_last_ = now.mono;", "role_ != Role::alone"))
mutant("echo-of-a-seeking-peer-grants", "any echo is a grant, whatever role it comes from",
       (MEMBERSHIP, "bool const grants = «h.role == Role::joined» && h.own == joined_term_;", "true"))
mutant("grant-of-another-term-counts", "a grant of any term renews the permit",
       (MEMBERSHIP, "bool const grants = h.role == Role::joined && «h.own == joined_term_»;", "true"))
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
       (MEMBERSHIP, "«last_joined_ = stored.joined;»\n    alone_term_", "last_joined_ = stored.joined; r_last_ = long_ago;"))
mutant("r-last-forgotten-by-a-resume", "a worker that goes on forgets r_last",
       (MEMBERSHIP, "«r_last_ = resume.r_last;»", "r_last_ = long_ago;"))
mutant("slot-wait-forgotten-by-a-resume", "a worker that goes on alone forgets since when it has seen the peer's slot",
       (MEMBERSHIP, "«takeover_slot_seen_ = resume.takeover_slot_seen;»", "takeover_slot_seen_ = long_ago;"))
mutant("suspects-packets-not-grants", "any heartbeat keeps it from suspecting the peer",
       (MEMBERSHIP, "«notice_standstill(now, h, out);»\n    see_term", "notice_standstill(now, h, out); last_grant_ = now.mono;"))
mutant("two-heartbeats-of-one-moment", "two heartbeats may have the same send time",
       (MEMBERSHIP, "now.mono >= next_heartbeat_) && «now.mono > last_sent_») {", "true"))
mutant("alone-beyond-its-permit", "a node stays alone when its permit has ended",
       (MEMBERSHIP, "if («!permitted(now)») seek(now, \"its permit ended", "false"))
mutant("worker-doesn't-stop-anything", "the worker forgets the emergency stop at permit end - K",
       (NODE, "bool const due = «end > long_ago» && now.mono", "false"))
mutant("runs-until-the-very-end", "resources are still started within the last K of the permit",
       (NODE, "return !emergency && now.mono < «membership.permit_end() - spec().timing.kill»;", "membership.permit_end()"))
mutant("permit-given-back-in-silence", "guard and gate aren't told that the permit is given up",
       (MEMBERSHIP, "permit_end_ = long_ago;\n    «out.push_back(effect::Permit{long_ago});»", "static_cast<void>(out);"))

# ---- whose heartbeat it is -------------------------------------------------------------------------------------------------------

mutant("unproven-incarnation-counts", "an incarnation counts as the peer's before it has echoed this node's",
       (MEMBERSHIP, "if («!names_me») {\n            if (greeting_", "false"))
mutant("former-incarnation-counts", "a late packet of an incarnation that is over makes it the peer again",
       (MEMBERSHIP, "if («names_me && answers <= answered_») return;", "false"))
mutant("joined-with-whoever-comes", "stays joined when the peer is another incarnation",
       (MEMBERSHIP, "if («role_ == Role::joined && joined_with_ != h.incarnation») seek", "false"))
mutant("peer-that-left-stays-joined", "stays joined when the peer shows that it left the term",
       (MEMBERSHIP, "if («granted_term_ == joined_term_ && newer») seek", "false"))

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
       (ARBITRATION, "if («!done.ok») {\n        reread_ = true;", "false"))
mutant("no-read-after-an-error", "it writes again after an error without having read",
       (ARBITRATION, "if (!done.ok) {\n        «reread_ = true;»", ""))
mutant("own-slot-not-learned", "a new process doesn't learn from its slot what it has told the peer",
       (ARBITRATION, "«told_alone_ = std::max(told_alone_, done.own.alone_term);»", ""))
mutant("alone-term-goes-back", "a seeking node's slot forgets its alone-term",
       (ARBITRATION, "s.alone_term = «told_alone_»;", "role_ == Role::alone || step_ == Step::two ? told_alone_ : Term{0}"))
mutant("claim-told-that-nobody-wrote", "a new incarnation tells the peer of a claim that was only stored ahead",
       (ARBITRATION, "s.alone_term = «told_alone_»;", "alone_term_"))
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
mutant("stop-mark-while-not-found-out", "what isn't found out yet counts as not running",
       (REPORTED, "[](Local const* l) { return «active(l->state)» || l->action != 0; }),", "l->state == ResourceState::online"))
mutant("stop-mark-names-a-term-only-seen", "the mark names the highest term seen, not one it was joined or alone in",
       (ARBITRATION, "!permitted(now) ? «std::max(was_in_, told_alone_)» : 0;", "wanted_.highest"))
mutant("stop-mark-forgets-a-lost-claim", "who claimed the disk and lost leaves a mark that doesn't count",
       (ARBITRATION, "!permitted(now) ? «std::max(was_in_, told_alone_)» : 0;", "was_in_"))
mutant("claim-looks-like-a-stop-mark", "the write that claims the disk says that all is stopped",
       (ARBITRATION, "«f.mine.stopped_term = 0;»", ""))
mutant("leaves-without-a-mark", "a joined node that is stopped doesn't tell the disk so",
       (DEPARTURE, "if («!spec().quorum_disk || votes[2] == 0 || !membership.disk_answers(now)») {", "true"))
mutant("stop-mark-names-an-incarnation", "the mark counts for the peer's incarnation, whatever the term",
       (MEMBERSHIP, "peer_slot_.stopped_term > 0 && «peer_slot_.stopped_term >= peer_slot_.alone_term &&\n                        peer_slot_.stopped_term >= last_joined_»;",
        "peer_slot_.incarnation == peer_incarnation_"))
mutant("stop-mark-below-the-last-joined-term-counts", "the mark counts though this node was joined in a higher term since",
       (MEMBERSHIP, "«peer_slot_.stopped_term >= last_joined_»;", "true"))
mutant("stop-mark-below-the-alone-term-counts", "the mark counts though the peer claimed a higher term since",
       (MEMBERSHIP, "peer_slot_.stopped_term > 0 && «peer_slot_.stopped_term >= peer_slot_.alone_term» &&", "true"))
mutant("last-joined-term-forgotten", "a new process doesn't know in which term its predecessor was joined",
       (MEMBERSHIP, "«last_joined_ = stored.joined;»\n    alone_term_", "last_joined_ = 0;"))

# ---- terms and arbitration -----------------------------------------------------------------------------------------------------------

mutant("terms-without-parity", "both nodes may choose the same term",
       ("ids.hpp", "return «leader_of(next) == n ? next : next + 1»;", "(static_cast<void>(n), next)"),
       ("ids.hpp", "«constexpr Term next_term»", "inline Term next_term"))
mutant("term-chosen-before-the-read", "the term is chosen before step 1 has read anything, and kept though a higher one appears",
       (ARBITRATION, "«if (accepting_ != 0) return;»", "if (accepting_ != 0) return;\n        if (claim_ == 0) choose_claim();"),
       (ARBITRATION, "if (claim_ != 0 && «(written || claim_ > foreign_)») return;", "(static_cast<void>(written), true)"))
mutant("claim-not-stored-first", "`alone` is written before its term is stored",
       (ARBITRATION, "choose_claim();\n            «if (durable_.highest < claim_ || durable_.alone < claim_) return;»", ""))
mutant("claim-neither-stored-nor-learned", "`alone` is written before its term is stored, and a new process doesn't learn it from its slot",
       (ARBITRATION, "choose_claim();\n            «if (durable_.highest < claim_ || durable_.alone < claim_) return;»", ""),
       (ARBITRATION, "«alone_term_ = std::max(alone_term_, done.own.alone_term);»", ""),
       (ARBITRATION, "see_term(«std::max({done.own.alone_term, done.own.stopped_term, done.peer.alone_term, done.peer.stopped_term})»);",
        "std::max({done.peer.alone_term, done.peer.stopped_term})"))
mutant("step-1-blind-to-alone", "step 1 doesn't wait for a peer that is alone",
       (ARBITRATION, "«if (y.state == Role::alone && !retired(y.alone_term) && !quiet(done.started)) return;»", ""))
mutant("step-2-blind-to-alone", "step 2 doesn't see that the peer is alone",
       (ARBITRATION, "if («y.state == Role::alone && !retired(y.alone_term) && !quiet(done.started)») {\n        if (lost)", "false"))
mutant("step-2-blind-to-higher", "step 2 doesn't see that the peer's alone-term is higher",
       (ARBITRATION, "bool const lost = «y.alone_term > alone_term_»;", "false"))
mutant("step-2-without-its-read", "step 2 doesn't look at what it reads",
       (ARBITRATION, "if («y.state == Role::alone && !retired(y.alone_term) && !quiet(done.started)») {\n        if (lost)", "false"),
       (ARBITRATION, "bool const lost = «y.alone_term > alone_term_»;", "false"))
mutant("alone-blind-to-higher", "a node that is alone doesn't see that the peer's alone-term is higher",
       (ARBITRATION, "if («peer_slot_.alone_term > alone_term_») {", "false"))
mutant("waits-carried-over", "what was read before this seeking counts for its waits",
       (MEMBERSHIP, "«peer_slot_known_ = false;\n    peer_slot_seen_ = forever;»", ""))
mutant("retired-without-a-grant", "an alone-term is retired by joining, without a grant of the peer's",
       ("membership.hpp", "return alone_term < «granted_term_»;", "joined_term_"))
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
mutant("takeover-at-once", "the planner takes over as soon as it is alone",
       (PLANNER, "if (!able(g, self) || !(let_go || «permits_are_over(g)»)) return;", "true"))

# ---- rejoin --------------------------------------------------------------------------------------------------------------------------

mutant("offer-said-before-stored", "an offer is sent before its term is stored",
       (MEMBERSHIP, "bool const said = offer_.term != 0 && «durable_.highest >= offer_.term && durable_.joined >= offer_.term»;", "true"))
mutant("offer-accepted-before-stored", "an offer is taken before its term is stored",
       (REJOIN, "«if (durable_.highest < accepting_ || durable_.joined < accepting_) return;»", ""))
mutant("offer-below-the-stored-term-accepted", "an offer below a term that it has stored is taken",
       (REJOIN, "leader_of(t) == h.from && «t >= wanted_.highest && t > was_in_ && t > alone_term_» &&", "true"),
       (REJOIN, "if («wanted_.highest > t || alone_term_ >= t») return;", "false"))
mutant("offer-to-another-incarnation-accepted", "an offer that was made to its predecessor is taken",
       (REJOIN, "bool const good = t != 0 && «h.offer.to == self_.incarnation && h.echo.incarnation == self_.incarnation» &&", "true"))
mutant("joined-before-the-grant", "the offerer is joined once the peer has seen its offer, before it grants",
       (MEMBERSHIP, "role_ != Role::joined && «h.role == Role::joined && h.own == offer_.term» &&", "h.highest >= offer_.term"))
mutant("offer-never-void", "an offer that the peer can't take any more isn't replaced",
       (MEMBERSHIP, "} else if («offer_.term != 0 && newer && (h.highest > offer_.term || h.own >= offer_.term)») {", "false"))
mutant("both-offer", "the node with the older decision offers as well",
       (REJOIN, "return «around.newest > peer_.newest || (around.newest == peer_.newest && first)»;", "(static_cast<void>(first), true)"))
mutant("blank-store-offers", "a node with a blank store makes an offer",
       (REJOIN, "if («!can_be_joined_again()») return false;", "false"))

mutant("peer-awaited-for-ever", "as long as the peer is heard the disk isn't asked, also where it never joins",
       (REJOIN, "return «std::min(heard_until, until)»;", "(static_cast<void>(until), heard_until)"))
mutant("claims-too-late-for-what-runs", "it waits for a peer that is heard again and never joins, until a claim can't save what runs here",
       (REJOIN, "if («serves && around.anything_online») until", "false"))
mutant("forced-decisions-given-up", "who only hears heartbeats of a peer that was forced goes on without it, and undoes what it decided",
       (REJOIN, "return «peer_.newest.term != joined_term_ && peer_.newest > std::max({around.newest, own_slot_.newest, shown_.newest})»;", "false"))
mutant("joined-without-a-channel", "a pair is joined though only heartbeats pass, and then decides nothing",
       (REJOIN, "!i_offer() || («!around.can_talk && can_be_alone(now)»)) {", "false"))
mutant("joined-in-vain-for-ever", "joined when the disk didn't answer, a pair that can't talk stays so though it does",
       (MEMBERSHIP, "else if («joined_in_vain() && can_be_alone(now) && now.mono - joined_since_ >= talk_patience()») seek", "false"))
mutant("joined-with-another-cluster", "a node with the state of a former cluster is joined, and its old decisions count",
       (REJOIN, "!around.abstains && «!peer_is_of_another_cluster()» &&", "true"), (REJOIN, "|| «peer_is_of_another_cluster()» || peer_incarnation_ == 0 ||", "false"))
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
       (REPORTED, "put(e.stopped, «l->state == ResourceState::offline» && l->action == 0);", "(l->state == ResourceState::offline || l->state == ResourceState::unknown)"))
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
mutant("fails-back-into-a-dead-network", "a group goes home though its addresses can't be reached there",
       (PLANNER, "peer_ready(to) && «reachable(g, to)» &&", "true"))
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
       (PLANNER, "if («static_cast<int>(seen.failovers.size()) < g.failover_limit») fail_over", "true"))
mutant("offline-does-not-last", "an operator's offline is forgotten with the next decision of another leader",
       (LEADING, "changed = replication.base_unproven();\n    Decision d;\n    if (replication.base()) {\n        «d = *replication.base();»", "d = *replication.base(); if (replication.base_unproven()) for (auto& [n, g] : d.groups) g.wanted_online = true;"))
mutant("failed-there-sent-home", "failback sends a group to where it has just failed",
       (PLANNER, "«!failed_there(seen, to)» && !flaps(", "true"))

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
       (ADOPTION, "return «!is_warm(r)» && !reconciler.quiet", "true"))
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
       (DEPARTURE, "«here.failed_groups.contains(g.name)» && possible_there", "!runs"))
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
