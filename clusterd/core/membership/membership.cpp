#include "clusterd/core/membership/membership.hpp"

#include "clusterd/core/model/catalogue.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

// ---- birth ------------------------------------------------------------------------------------------------------------------

Membership::Membership(Self self, Terms stored, Now now)
    : self_(self), terms_(stored), because_(ReasonCode::daemon_started), began_(now.mono), started_(now.mono), r_last_(now.mono), seeking_since_(now.mono) {
    next_heartbeat_ = now.mono;
}

Membership::Membership(Self self, Terms stored, ResumeState const& resume, Now now) : Membership(self, stored, now) {
    started_ = resume.started;
    r_last_ = resume.r_last;
    role_ = resume.role;
    permit_end_ = resume.permit_end;
    terms_.restore(resume);
    peer_view_.restore(resume);
    tiebreaker_ = Tiebreaker(resume.tiebreak);
    joined_with_ = resume.role == Role::joined || resume.joined_with == 0 ? resume.peer_incarnation : resume.joined_with;
    last_grant_ = resume.last_grant;
    newest_echoed_ = resume.last_grant_sent;
    if (newest_echoed_ > long_ago) (void)peer_view_.clock().stood_still({r_last_, long_ago, peer().sent, newest_echoed_}, {}, around.timing.rho_permille);
    disk_.restore_beat(resume.beat);
    because_ = ReasonCode::worker_resumed;
    had_quorum_ = resume.had_quorum != 0;
    if (role_ == Role::alone) {
        alone_since_ = now.mono;
        forced_ = resume.forced;
        peer_slot_ = resume.peer_slot;
        disk_.note_peer_slot(resume.peer_slot);
        peer_slot_known_ = true;
        peer_slot_seen_ = resume.peer_slot_seen;
        takeover_slot_seen_ = resume.takeover_slot_seen;
    }
}

// ---- small answers ----------------------------------------------------------------------------------------------------------

BrokenInvariant Membership::broken_invariant() const {
    CLUSTERD_INVARIANT(role_ == Role::seeking || term() != 0);
    // This does not hold while alone: a restarted worker continues with the highest stored claim, which a pending order to force may have raised.
    CLUSTERD_INVARIANT(role_ == Role::alone || term() <= terms_.was_in());
    CLUSTERD_INVARIANT(role_ != Role::alone || leader_of(term()) == self_.node);
    CLUSTERD_INVARIANT(role_ != Role::joined || (offer_.term == 0 && joined_with_ == peer_view_.incarnation()));
    CLUSTERD_INVARIANT(role_ == Role::seeking || terms_.accepting() == 0);
    // A node may win the quorum disk while an order to force is pending. The order has no effect then, and seek() drops it.
    CLUSTERD_INVARIANT(role_ != Role::joined || !forcing_);
    CLUSTERD_INVARIANT(!forced_ || role_ == Role::alone);
    CLUSTERD_INVARIANT(flight_.id == 0 || read_id_ == 0);
    if (BrokenInvariant const broken = terms_.broken_invariant()) return broken;
    if (BrokenInvariant const broken = disk_.broken_invariant()) return broken;
    return peer_view_.broken_invariant();
}

PermitSource Membership::permit_source(Now now) const {
    if (!permitted(now)) return PermitSource::none;
    return role_ == Role::alone || holds_groups(now) ? PermitSource::alone : PermitSource::joined;
}

bool Membership::peer_heard(Now now) const {
    return peer_view_.heard_within(now, around.timing.suspect) || pace_.has_rested(now.mono, around.timing);
}

bool Membership::echo_fresh(Now now) const { return peer_view_.echoed_within(now, around.timing.suspect); }

// The slot stood still for P(1+rho), seen by a read that began after that time: the read's sample can't be older.
bool Membership::quiet(Instant read_started) const {
    return peer_slot_seen_ != forever && read_started >= peer_slot_seen_ + P_drift();
}

// A disk whose id the newest decision doesn't list is blank: no vote. Before the first decision, one that never held any counts.
bool Membership::disk_is_a_vote() const {
    return no_cluster_yet() ? disk_.fresh() : disk_.id() != 0 && around.listed[at(Voter::quorum_disk)] == disk_.id();
}

// May this node enter step 2? A blank store is no vote, but at the very first start, when there is nothing to forget.
bool Membership::may_claim() const { return (listed() || no_cluster_yet()) && disk_is_a_vote() && around.can_start && !abstains_ && has_vetted_disk(); }

// Who waits in step 1: fewer networks well, then fewer groups online, then the lower id. Never a rule of safety.
bool Membership::less_fit() const {
    if (terms_.joined() == 0 || peer_view_.incarnation() == 0 || peer().abstains) return false;
    if (peer_view_.heard_at() == long_ago) return !around.owns_groups;  // a worker that goes on: its predecessor knew how fit the peer is
    Fitness const& mine = around.fitness;
    Fitness const& peers = peer().fitness;
    if (mine.networks_down != peers.networks_down) return mine.networks_down > peers.networks_down;
    if (mine.groups_online != peers.groups_online) return mine.groups_online < peers.groups_online;
    return self_.node == NodeIndex::a;
}

// A claim takes three beats: `seeking`, once more if the peer's own disk is slow, and `alone`. The fault that made this node unfit may
// have cut the links too. The peer then knows nothing of it, and may itself wait for three beats first.
std::uint64_t Membership::beats_to_wait() const {
    bool const yields = around.unfit && terms_.joined() != 0 && !peer().abstains;
    return (less_fit() ? 3U : 0U) + (yields ? 7U : 0U);
}

// For a claim to be in time for what runs here: three cycles, and one heartbeat to spare.
Instant Membership::last_moment_to_claim() const { return permit_end_ - around.timing.kill - around.timing.heartbeat - 3 * cycle_p99(); }

Instant Membership::preference_deadline() const {
    // Waiting too long only delays a takeover, so one slow request in the past must not end the wait and stop a healthy owner.
    Instant const for_takeover = r_last_ + P() - around.timing.heartbeat - 3 * disk_.last_latency();
    if (!around.anything_online) return for_takeover;
    bool const stored = terms_.durable().alone >= terms_.claim() && terms_.claim() > terms_.foreign();
    return std::min(for_takeover, last_moment_to_claim() - (stored ? Duration{0} : fsync_p99()));
}

Instant Membership::takeover_at() const {
    if (role_ != Role::alone) return forever;
    Instant const by_link = r_last_ + P_drift();
    if (only_vote()) return by_link;  // the disk gives the peer no permit
    if (tiebreaker_.kind() != Tiebreaker::Kind::none) return forever;  // The peer renews its own permit.
    if (retired(terms_.takeover_slot())) return by_link;
    if (takeover_slot_seen_ == forever) return forever;
    return std::max(by_link, takeover_slot_seen_ + P_drift());
}

void Membership::peer_is_off(Now now, Instant asked_as_alone_since) {
    if (may_fence_to_break_tie() && seeking_since_ == asked_as_alone_since) tiebreaker_.note_peer_off();
    if (on_gateway_vote()) return;  // The peer may have marked this node's copies as outdated. Only `quorum force` allows for that.
    if (role_ == Role::alone && permitted(now) && alone_since_ == asked_as_alone_since) off_in_ = stint_;
}

bool Membership::peer_certainly_stopped(Now now) const {
    if (role_ != Role::alone || !permitted(now)) return false;
    bool const marked = peer_slot_known_ && peer_slot_.stopped_term > 0 && peer_slot_.stopped_term >= peer_slot_.alone_term &&
                        peer_slot_.stopped_term >= terms_.last_joined();
    if (tiebreaker_.peer_off()) return true;
    return marked || forced_ || off_in_ == stint_;
}

bool Membership::may_take_over(Now now) const {
    if (role_ != Role::alone || !permitted(now)) return false;
    if (peer_certainly_stopped(now)) return true;
    Instant const at = takeover_at();
    return at != forever && now.mono > at;
}

// ---- the permit -------------------------------------------------------------------------------------------------------------

void Membership::renew_permit(Now now, Instant end, Effects& out) {
    if (end <= permit_end_ || end <= now.mono) return;
    if (permit_end_ > now.mono) worst_margin_ = std::min(worst_margin_, permit_end_ - now.mono);
    permit_end_ = end;
    out.push_back(effect::Permit{end});
}

// The other node may run what this one does: it has decided without it.
void Membership::give_up_false_permit(Effects& out) {
    void_permit(out);
    out.push_back(effect::EmergencyStop{text_of(reasons::peer_decided_during_pause())});
}

void Membership::void_permit(Effects& out) {
    std::erase_if(out, [](Effect const& e) { return std::holds_alternative<effect::Permit>(e); });  // a renewal by this very step
    permit_end_ = long_ago;
    out.push_back(effect::Permit{long_ago});
}

// The time for which this node's clock stood still is over for everybody else: so much less is left of its permit, and grants that echo what it had sent before
// give no other. But it may have been long ago, while the peer wasn't heard: a permit that the disk gave for what began after the last echo is left as it is, and the next cycle
// tells; or, who seeks before that, what the peer has decided. (After an echo, not after a heartbeat: what was held up comes in a heap when the links are whole again, and echoes nothing new.)
void Membership::notice_standstill(Now now, Heartbeat const& h, Effects& out) {
    Instant const echoed = h.echo.incarnation == self_.incarnation && h.echo.sent <= now.mono ? h.echo.sent : long_ago;
    Duration const lost = peer_view_.clock().stood_still({now.mono, last_sent_, h.sent, echoed}, around.timing.heartbeat, around.timing.rho_permille);
    if (lost == Duration{0}) return;
    heartbeat_owed_ = true;
    if (!permitted(now)) return;
    if (permit_end_ - around.timing.longest_permit() > std::max(peer_view_.last_echo(), newest_echoed_)) {
        doubted_at_ = now.mono;
        return;
    }
    permit_end_ = permit_end_ - lost;
    out.push_back(effect::Permit{permit_end_});
    if (!permitted(now) && role_ != Role::seeking) seek(now, ReasonCode::machine_was_paused);
}

// ---- the doors between the roles --------------------------------------------------------------------------------------------

// Every entry into seeking starts both waits anew: reads made before don't count.
void Membership::seek(Now now, ReasonCode because) {
    role_ = Role::seeking;
    because_ = because;
    ++stint_;
    step_ = Step::one;
    terms_.drop_claim();
    offer_ = {};
    terms_.stop_accepting();
    peer_slot_known_ = false;
    peer_slot_seen_ = forever;
    takeover_slot_seen_ = forever;
    looked_ = long_ago;
    baseline_known_ = false;
    confirmed_ = {};
    seeking_since_ = now.mono;
    next_cycle_ = now.mono;
    heartbeat_owed_ = true;
    forcing_ = forced_ = false;
}

void Membership::become_alone(Now now, Instant started, Effects& out) {
    role_ = Role::alone;
    because_ = ReasonCode::won_quorum_disk;
    had_quorum_ = true;
    ++stint_;
    terms_.enter_alone();
    takeover_slot_seen_ = peer_slot_seen_;
    terms_.note_takeover_slot(peer_slot_);
    alone_since_ = now.mono;
    confirmed_ = disk_.own_slot().newest;
    offer_ = {};
    heartbeat_owed_ = true;
    renew_permit(now, started + P(), out);
}

void Membership::become_joined(Now now, Term term, ReasonCode because) {
    role_ = Role::joined;
    because_ = because;
    ++stint_;
    terms_.enter_joined(term);
    had_quorum_ = true;
    tiebreaker_.note_joined();
    gateway_.forget_rounds();
    joined_with_ = peer_view_.incarnation();
    peer_brought_ = peer().newest;
    apart_until_ = long_ago;
    r_last_ = last_grant_ = joined_since_ = now.mono;
    offer_ = {};
    forcing_ = forced_ = false;
    confirmed_ = {};
    next_read_ = now.mono;
    heartbeat_owed_ = true;
}

// What time alone ends. Called before anything else is looked at, so that a process that slept learns it first.
void Membership::lapse(Now now) {
    switch (role_) {
    case Role::alone:
        if (!permitted(now) && on_gateway_vote()) seek(now, ReasonCode::gateway_timed_out);
        else if (!permitted(now) && tiebreaker_.peer_off()) seek(now, ReasonCode::own_permit_not_renewed);
        else if (!permitted(now)) seek(now, ReasonCode::quorum_disk_timed_out);
        break;
    case Role::joined:
        if (now.mono - last_grant_ >= around.timing.suspect) seek(now, ReasonCode::peer_grants_missing);
        else if (joined_in_vain() && can_be_alone(now) && now.mono - joined_since_ >= talk_patience()) seek(now, ReasonCode::joined_without_sync_channel);
        break;
    case Role::seeking: break;
    }
}

// ---- heartbeats -------------------------------------------------------------------------------------------------------------

// A heartbeat of an incarnation that isn't known as the peer's: it counts only once it has echoed mine.
void Membership::meet(Now now, Heartbeat const& h) {
    peer_view_.meet(h.incarnation);
    offer_ = {};
    terms_.stop_accepting();
    if (role_ == Role::joined && joined_with_ != h.incarnation) seek(now, h.abstains ? ReasonCode::peer_left_term : ReasonCode::peer_restarted);
}

void Membership::on_heartbeat(Now now, Heartbeat const& h, Effects& out) {
    lapse(now);
    if (h.from == self_.node || h.incarnation == 0) return;
    listen_for_deaf_peer(now, h);
    bool const names_me = h.echo.incarnation == self_.incarnation || h.greeting.incarnation == self_.incarnation;
    Instant const answers = h.echo.incarnation == self_.incarnation ? h.echo.sent : h.greeting.sent;
    if (h.incarnation != peer_view_.incarnation()) {
        if (names_me && answers <= peer_view_.last_echo()) return;
        if (!names_me) {
            peer_view_.greet(h);
            if (pace_.start_anew(now.mono)) next_heartbeat_ = now.mono;  // A cue would take the place of the greeting.
            heartbeat_owed_ = heartbeat_owed_ || h.abstains;  // It may be a farewell (farewell.hpp), which needs an echo to count.
            return;
        }
        meet(now, h);
    }
    bool const newer = peer_view_.receive(now, h);
    notice_standstill(now, h, out);
    terms_.see(std::max({h.highest, h.own, h.offer.term}));
    if (names_me) peer_view_.note_echo(now, answers, around.timing.suspect);
    bool const takes_my_offer = offer_.term > terms_.alone() && role_ != Role::joined && h.role == Role::joined && h.own == offer_.term &&
                                h.incarnation == offer_.to;
    if (takes_my_offer) {
        become_joined(now, offer_.term, ReasonCode::peer_accepted_offer);
    } else if (offer_.term != 0 && newer && (h.highest > offer_.term || h.own >= offer_.term)) {
        offer_ = {};  // void: a higher one is made
    }
    bool const old_copy = role_ == Role::alone && only_vote() && h.newest > around.newest;  // of the store that says so
    bool const by_my_offer = h.role == Role::joined && leader_of(h.own) == self_.node && h.own > terms_.alone();  // taken, and void by now: it has no right without my grant
    if (forcing_ && h.role != Role::seeking && !by_my_offer) {
        forcing_ = false;
        because_ = ReasonCode::force_cancelled;
    }
    if (((forced_ && !by_my_offer) || old_copy) && h.role != Role::seeking) {  // the operator was wrong: somebody has the right, and it isn't this node
        void_permit(out);
        out.push_back(effect::EmergencyStop{text_of(reasons::peer_has_quorum())});
        seek(now, ReasonCode::peer_has_quorum);
    }
    if (newer) meet_after_tiebreak(now, h, out);
    if (role_ == Role::joined) {
        r_last_ = now.mono;
        heard_while_joined(now, h, newer, out);
    } else if (role_ == Role::seeking && newer) {
        if (permit_is_doubted(now) && h.newest.term > around.newest.term) give_up_false_permit(out);
        consider_offer_to_me(now, h);
    }
    if (newer && cue_of(h).turn == Cue::Turn::none && !pace_.awaits_reply()) answer_if_nearly_due(now);
    advance(now, out);
}

// What would go out soon goes out now: one wake-up less for both nodes, and the peer's permit rests on a fresher echo. The peer's next heartbeat
// comes before mine is due again, so one node keeps the pace and the other one answers.
void Membership::answer_if_nearly_due(Now now) {
    Duration const every = around.timing.heartbeat;
    if (next_heartbeat_ - now.mono >= every / 2) return;
    heartbeat_owed_ = true;
    next_heartbeat_ = now.mono + every + every / 4;
}

void Membership::heard_while_joined(Now now, Heartbeat const& h, bool newer, Effects& out) {
    if (h.incarnation != joined_with_) return;
    bool const grants = h.role == Role::joined && h.own == terms_.joined();
    if (!grants) {
        // It granted in this term and does no more: it has left for good, a term is never joined twice.
        if (terms_.granted() == terms_.joined() && newer) seek(now, ReasonCode::peer_left_term);
        return;
    }
    terms_.note_grant();
    if (h.echo.incarnation != self_.incarnation || h.echo.sent > now.mono || h.echo.sent <= peer_view_.clock().asleep()) return;
    if (h.echo.sent > newest_echoed_) {
        newest_echoed_ = h.echo.sent;
        if (now.mono - h.echo.sent < around.timing.suspect) last_grant_ = std::max(last_grant_, now.mono);
    }
    renew_permit(now, h.echo.sent + P(), out);
    if (newer) follow_cue(now, h);
}

void Membership::follow_cue(Now now, Heartbeat const& grant) {
    next_heartbeat_ = pace_.hear(now.mono, grant, around.timing).value_or(next_heartbeat_);
    last_grant_ = std::max(last_grant_, pace_.skipped());
    if (pace_.owes_heartbeat()) heartbeat_owed_ = true;
}

void Membership::end_rest_for_news(Now now) {
    HeartbeatPace::News const news{.joined_in = role_ == Role::joined ? terms_.joined() : 0,
                                   .newest = around.newest,
                                   .fitness = around.fitness,
                                   .networks = around.networks,
                                   .disk_fresh = disk_.fresh(),
                                   .disk_ok = disk_answers(now),
                                   .may_rest = around.may_rest && !abstains_};
    if (pace_.observe(now.mono, news)) next_heartbeat_ = std::min(next_heartbeat_, last_sent_ + around.timing.heartbeat);
}

void Membership::send_heartbeat(Now now, Effects& out) {
    Heartbeat h;
    h.from = self_.node;
    h.incarnation = self_.incarnation;
    h.sent = last_sent_ = now.mono;
    h.role = role_;
    h.highest = terms_.durable().highest;
    h.own = role_ == Role::joined ? terms_.joined() : terms_.was_in();
    if (peer_view_.incarnation() != 0 && peer().sent != long_ago) h.echo = {peer_view_.incarnation(), peer().sent};
    h.greeting = peer_view_.greeting().incarnation == peer_view_.incarnation() ? Echo{} : peer_view_.greeting();
    if (Cue const cue = pace_.send(now.mono, around.timing); cue != Cue{}) h.greeting = greeting_with(cue);
    if (pace_.awaits_reply()) next_heartbeat_ = now.mono + around.timing.heartbeat / 2;
    bool const said = offer_.term != 0 && terms_.durable().highest >= offer_.term && terms_.durable().joined >= offer_.term;
    h.offer = offer_with_claims(abstains_ || !listed() ? 0 : around.tiebreak.claims);
    if (said) h.offer = offer_;
    h.newest = around.newest;
    h.store = self_.store;
    h.store_listed = listed();
    h.disk_fresh = disk_.fresh();
    h.disk_ok = disk_answers(now);
    h.abstains = abstains_;
    h.cluster = around.cluster;
    h.fitness = around.fitness;
    h.scheduling_delay_us = around.scheduling_delay_us;
    h.networks = around.networks;
    h.disk_latency_us = static_cast<std::uint32_t>(std::min<std::int64_t>(disk_.last_latency().count() / 1000, 4'000'000'000));
    out.push_back(effect::SendHeartbeat{h});
}

void Membership::step_down(Now now, ReasonCode because, Effects& out) {
    void_permit(out);
    terms_.stop_accepting();
    if (role_ != Role::seeking) seek(now, because);
}

// ---- time -------------------------------------------------------------------------------------------------------------------

void Membership::persisted(Now now, Terms const& durable, Duration took, Effects& out) {
    lapse(now);
    fsyncs_.add(took);
    terms_.note_durable(durable);
    if (offer_.term != 0 || terms_.accepting() != 0) heartbeat_owed_ = true;
    advance(now, out);
}

void Membership::advance(Now now, Effects& out) {
    lapse(now);
    accept_when_durable(now, out);
    follow_later_decisions(now, out);
    keep_permit_without_peer(now, out);
    go_on_by_itself(now, out);
    make_offer_if_due(now);
    disk_.note_votes(now, around.listed);
    start_cycle_if_due(now, out);
    start_read_if_due(now, out);
    end_rest_for_news(now);
    // Never two of one moment: send times are their order. Nor one from the future: a permit is counted from it.
    if ((heartbeat_owed_ || now.mono >= next_heartbeat_) && now.mono > last_sent_) {
        if (now.mono >= next_heartbeat_) {
            next_heartbeat_ = next_heartbeat_ + around.timing.heartbeat;
            if (next_heartbeat_ <= now.mono) next_heartbeat_ = now.mono + around.timing.heartbeat;
        }
        heartbeat_owed_ = false;
        send_heartbeat(now, out);
    }
}

// Never a moment that has passed and changes nothing: the caller would spin.
Instant Membership::next_wakeup(Now now) const {
    Instant at = heartbeat_owed_ ? last_sent_ + Duration{1} : next_heartbeat_;
    auto const earlier = [&at](Instant t) { at = std::min(at, t); };
    bool const disk_free = self_.has_disk && !disk_busy();
    switch (role_) {
    case Role::joined:
        earlier(last_grant_ + around.timing.suspect);
        if (joined_in_vain() && can_be_alone(now) && joined_since_ + talk_patience() > now.mono) earlier(joined_since_ + talk_patience());
        if (disk_free && !disk_.must_read() && seed_due()) earlier(next_cycle_);
        break;
    case Role::alone:
        earlier(permit_end_);
        if (takeover_at() != forever && takeover_at() >= now.mono) earlier(takeover_at() + Duration{1});
        if (disk_free && !disk_.must_read() && (forced_ || disk_is_a_vote() || watches_disk())) earlier(next_cycle_);
        break;
    case Role::seeking: {
        bool const waits_for_store = terms_.accepting() != 0 || (step_ == Step::two && terms_.claim() > terms_.foreign() && terms_.durable().alone < terms_.claim());
        if (disk_free && !disk_.must_read() && !waits_for_store)
            earlier(std::max(next_cycle_, peer_awaited_until()));
        break;
    }
    }
    if (disk_free && (role_ == Role::joined || (role_ == Role::alone && only_vote()) || disk_.must_read())) earlier(next_read_);
    return at;
}

ResumeState Membership::resume(Now) const {
    ResumeState r;
    r.self = self_.node;
    r.role = role_;
    r.forced = forced_;
    r.incarnation = self_.incarnation;
    r.peer_incarnation = role_ == Role::joined ? joined_with_ : peer_view_.incarnation();
    r.peer_sent = peer().sent;
    terms_.save(r);
    r.permit_end = permit_end_;
    r.r_last = r_last_;
    r.started = started_;
    r.last_grant = last_grant_;
    r.last_grant_sent = newest_echoed_;
    r.beat = disk_.own_slot().beat;
    r.peer_slot = peer_slot_;
    r.peer_slot_seen = peer_slot_seen_;
    r.takeover_slot_seen = takeover_slot_seen_;
    r.newest = around.newest;
    r.joined_with = joined_with_;
    r.tiebreak = tiebreaker_.memory();
    r.had_quorum = had_quorum_ ? 1 : 0;
    return r;
}

}  // namespace clusterd
