#include "clusterd/core/membership/membership.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

// ---- birth ------------------------------------------------------------------------------------------------------------------

Membership::Membership(Self self, Terms stored, Now now)
    : self_(self), wanted_(stored), durable_(stored), began_(now.mono), started_(now.mono), r_last_(now.mono), seeking_since_(now.mono) {
    last_joined_ = stored.joined;
    alone_term_ = stored.alone;
    // May name a term an older incarnation only offered: harmless, for whatever this one joins later is higher.
    was_in_ = std::max(stored.joined, stored.alone);
    next_heartbeat_ = now.mono;
}

Membership::Membership(Self self, Terms stored, ResumeState const& resume, Now now) : Membership(self, stored, now) {
    started_ = resume.started;
    r_last_ = resume.r_last;
    role_ = resume.role;
    permit_end_ = resume.permit_end;
    wanted_.highest = std::max(wanted_.highest, resume.highest);
    foreign_ = resume.highest;
    joined_term_ = resume.joined_term;
    granted_term_ = resume.granted_term;
    last_joined_ = std::max(last_joined_, resume.joined_term);
    alone_term_ = std::max(alone_term_, resume.alone_term);
    was_in_ = resume.was_in;
    peer_incarnation_ = resume.peer_incarnation;
    joined_with_ = resume.role == Role::joined || resume.joined_with == 0 ? resume.peer_incarnation : resume.joined_with;
    peer_.incarnation = resume.peer_incarnation;
    peer_.sent = resume.peer_sent;
    last_grant_ = resume.last_grant;
    newest_echoed_ = resume.last_grant_sent;
    if (newest_echoed_ > long_ago) (void)peer_clock_.stood_still({r_last_, long_ago, peer_.sent, newest_echoed_}, {}, around.timing.rho_permille);
    own_slot_.beat = resume.beat;
    because_ = "the worker was started again and goes on";
    if (role_ == Role::alone) {
        told_alone_ = alone_term_;
        alone_since_ = now.mono;
        forced_ = resume.forced;
        peer_slot_ = shown_ = resume.peer_slot;
        peer_slot_known_ = true;
        peer_slot_seen_ = resume.peer_slot_seen;
        takeover_slot_seen_ = resume.takeover_slot_seen;
        takeover_slot_term_ = resume.takeover_slot_term;
    }
}

// ---- small answers ----------------------------------------------------------------------------------------------------------

void Membership::Samples::add(Duration d) { ns[count++ % ns.size()] = d.count(); }

Duration Membership::Samples::p99() const {  // of at most 64 samples: the greatest
    auto const n = std::min<std::size_t>(count, ns.size());
    return n == 0 ? Duration{0} : Duration{*std::max_element(ns.begin(), ns.begin() + static_cast<std::ptrdiff_t>(n))};
}

Duration Membership::cycle_p99() const { return cycles_.p99(); }
Duration Membership::fsync_p99() const { return fsyncs_.p99(); }

PermitSource Membership::permit_source(Now now) const {
    if (!permitted(now)) return PermitSource::none;
    return role_ == Role::alone ? PermitSource::alone : PermitSource::joined;
}

bool Membership::peer_heard(Now now) const { return heard_ > long_ago && now.mono - heard_ < around.timing.suspect; }

bool Membership::echo_fresh(Now now) const { return now.mono - last_echo_ < around.timing.suspect; }

// The slot stood still for P(1+rho), seen by a read that began after that time: the read's sample can't be older.
bool Membership::quiet(Instant read_started) const {
    return peer_slot_seen_ != forever && read_started >= peer_slot_seen_ + P_drift();
}

// A disk whose id the newest decision doesn't list is blank: no vote. Before the first decision, one that never held any counts.
bool Membership::disk_is_a_vote() const {
    return no_cluster_yet() ? disk_fresh_ : disk_id_ != 0 && around.listed[2] == disk_id_;
}

// May this node enter step 2? A blank store is no vote, but at the very first start, when there is nothing to forget.
bool Membership::may_claim() const { return (listed() || no_cluster_yet()) && disk_is_a_vote() && around.can_start && !around.abstains; }

// Who waits in step 1: fewer networks well, then fewer groups online, then the lower id. Never a rule of safety.
bool Membership::less_fit() const {
    if (joined_term_ == 0 || peer_incarnation_ == 0 || peer_.abstains) return false;
    if (heard_ == long_ago) return !around.owns_groups;  // a worker that goes on: its predecessor knew how fit the peer is
    Fitness const& mine = around.fitness;
    Fitness const& peers = peer_.fitness;
    if (mine.networks_down != peers.networks_down) return mine.networks_down > peers.networks_down;
    if (mine.groups_online != peers.groups_online) return mine.groups_online < peers.groups_online;
    return self_.node == NodeIndex::a;
}

// For a claim to be in time for what runs here: three cycles, and one heartbeat to spare.
Instant Membership::last_moment_to_claim() const { return permit_end_ - around.timing.kill - around.timing.heartbeat - 3 * cycle_p99(); }

Instant Membership::preference_deadline() const {
    Instant until = r_last_ + P() - around.timing.heartbeat - 3 * cycle_p99();
    if (around.anything_online) until = std::min(until, last_moment_to_claim());
    if (durable_.alone < claim_ || claim_ <= foreign_) until = until - fsync_p99();
    return until;
}

Instant Membership::takeover_at() const {
    if (role_ != Role::alone) return forever;
    Instant const by_link = r_last_ + P_drift();
    if (only_vote()) return by_link;  // the disk gives the peer no permit
    if (retired(takeover_slot_term_)) return by_link;
    if (takeover_slot_seen_ == forever) return forever;
    return std::max(by_link, takeover_slot_seen_ + P_drift());
}

void Membership::peer_is_off(Now now, Instant asked_as_alone_since) {
    if (role_ == Role::alone && permitted(now) && alone_since_ == asked_as_alone_since) off_in_ = stint_;
}

bool Membership::peer_certainly_stopped(Now now) const {
    if (role_ != Role::alone || !permitted(now)) return false;
    bool const marked = peer_slot_known_ && peer_slot_.stopped_term > 0 && peer_slot_.stopped_term >= peer_slot_.alone_term &&
                        peer_slot_.stopped_term >= last_joined_;
    return marked || forced_ || off_in_ == stint_;
}

bool Membership::may_take_over(Now now) const {
    if (role_ != Role::alone || !permitted(now)) return false;
    if (peer_certainly_stopped(now)) return true;
    Instant const at = takeover_at();
    return at != forever && now.mono > at;
}

void Membership::see_term(Term t) {
    foreign_ = std::max(foreign_, t);
    wanted_.highest = std::max(wanted_.highest, t);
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
    out.push_back(effect::EmergencyStop{"the other node has decided without this one, which may have stood still meanwhile"});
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
    Duration const lost = peer_clock_.stood_still({now.mono, last_sent_, h.sent, echoed}, around.timing.heartbeat, around.timing.rho_permille);
    if (lost == Duration{0}) return;
    heartbeat_owed_ = true;
    if (!permitted(now)) return;
    if (permit_end_ - P() > std::max(last_echo_, newest_echoed_)) return void(doubted_at_ = now.mono);
    permit_end_ = permit_end_ - lost;
    out.push_back(effect::Permit{permit_end_});
    if (!permitted(now) && role_ != Role::seeking) seek(now, "this machine stood still for longer than its permit lasts: was it paused?");
}

// ---- the doors between the roles --------------------------------------------------------------------------------------------

// Every entry into seeking starts both waits anew: reads made before don't count.
void Membership::seek(Now now, char const* because) {
    role_ = Role::seeking;
    because_ = because;
    ++stint_;
    step_ = Step::one;
    claim_ = 0;
    offer_ = {};
    accepting_ = 0;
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
    because_ = "won the quorum disk";
    ++stint_;
    was_in_ = std::max(was_in_, alone_term_);
    told_alone_ = std::max(told_alone_, alone_term_);
    takeover_slot_seen_ = peer_slot_seen_;
    takeover_slot_term_ = peer_slot_.alone_term;
    alone_since_ = now.mono;
    confirmed_ = own_slot_.newest;
    offer_ = {};
    accepting_ = 0;
    heartbeat_owed_ = true;
    renew_permit(now, started + P(), out);
}

void Membership::become_joined(Now now, Term term, char const* because) {
    role_ = Role::joined;
    because_ = because;
    ++stint_;
    joined_term_ = last_joined_ = term;
    was_in_ = std::max(was_in_, term);
    joined_with_ = peer_incarnation_;
    peer_brought_ = peer_.newest;
    r_last_ = last_grant_ = joined_since_ = now.mono;
    offer_ = {};
    accepting_ = 0;
    claim_ = 0;
    forcing_ = forced_ = false;
    confirmed_ = {};
    next_read_ = now.mono;
    heartbeat_owed_ = true;
}

// What time alone ends. Called before anything else is looked at, so that a process that slept learns it first.
void Membership::lapse(Now now) {
    switch (role_) {
    case Role::alone:
        if (!permitted(now)) seek(now, "its permit ended: the quorum disk did not answer in time");
        break;
    case Role::joined:
        if (now.mono - last_grant_ >= around.timing.suspect) seek(now, "the peer granted nothing for too long");
        else if (joined_in_vain() && can_be_alone(now) && now.mono - joined_since_ >= talk_patience()) seek(now, "only heartbeats come from the peer, and nothing can be decided with it");
        break;
    case Role::seeking: break;
    }
}

// ---- heartbeats -------------------------------------------------------------------------------------------------------------

// A heartbeat of an incarnation that isn't known as the peer's: it counts only once it has echoed mine.
void Membership::meet(Now now, Heartbeat const& h) {
    peer_incarnation_ = h.incarnation;
    peer_ = {};
    peer_.sent = long_ago;
    peer_clock_.forget();
    offer_ = {};
    accepting_ = 0;
    if (role_ == Role::joined && joined_with_ != h.incarnation) seek(now, "the peer was started again");
}

void Membership::on_heartbeat(Now now, Heartbeat const& h, Effects& out) {
    lapse(now);
    if (h.from == self_.node || h.incarnation == 0) return;
    bool const names_me = h.echo.incarnation == self_.incarnation || h.greeting.incarnation == self_.incarnation;
    Instant const answers = h.echo.incarnation == self_.incarnation ? h.echo.sent : h.greeting.sent;
    if (h.incarnation != peer_incarnation_) {
        if (names_me && answers <= answered_) return;
        if (!names_me) {
            if (greeting_.incarnation != h.incarnation || h.sent > greeting_.sent) greeting_ = {h.incarnation, h.sent};
            return;
        }
        meet(now, h);
    }
    bool const newer = h.sent > peer_.sent;
    if (newer) peer_ = h;
    heard_ = now.mono;
    notice_standstill(now, h, out);
    see_term(std::max({h.highest, h.own, h.offer.term}));
    if (names_me) {
        if (!echo_fresh(now)) echoed_since_ = now.mono;
        if (answers <= now.mono) last_echo_ = std::max(last_echo_, answers), answered_ = std::max(answered_, answers);
    }
    bool const takes_my_offer = offer_.term > alone_term_ && role_ != Role::joined && h.role == Role::joined && h.own == offer_.term &&
                                h.incarnation == offer_.to;
    if (takes_my_offer) {
        become_joined(now, offer_.term, "the peer took the offer");
    } else if (offer_.term != 0 && newer && (h.highest > offer_.term || h.own >= offer_.term)) {
        offer_ = {};  // void: a higher one is made
    }
    bool const old_copy = role_ == Role::alone && only_vote() && h.newest > around.newest;  // of the store that says so
    bool const by_my_offer = h.role == Role::joined && leader_of(h.own) == self_.node && h.own > alone_term_;  // taken, and void by now: it has no right without my grant
    if (forcing_ && h.role != Role::seeking && !by_my_offer) {
        forcing_ = false;
        because_ = "nothing was forced: the peer has quorum after all";
    }
    if (((forced_ && !by_my_offer) || old_copy) && h.role != Role::seeking) {  // the operator was wrong: somebody has the right, and it isn't this node
        void_permit(out);
        out.push_back(effect::EmergencyStop{"the peer has quorum after all"});
        seek(now, "the peer has quorum after all");
    }
    if (role_ == Role::joined) {
        r_last_ = now.mono;
        heard_while_joined(now, h, newer, out);
    } else if (role_ == Role::seeking && newer) {
        if (permit_is_doubted(now) && h.newest.term > around.newest.term) give_up_false_permit(out);
        consider_offer_to_me(now, h);
    }
    if (newer) answer_if_nearly_due(now);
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
    bool const grants = h.role == Role::joined && h.own == joined_term_;
    if (!grants) {
        // It granted in this term and does no more: it has left for good, a term is never joined twice.
        if (granted_term_ == joined_term_ && newer) seek(now, "the peer left the term");
        return;
    }
    granted_term_ = joined_term_;
    if (h.echo.incarnation != self_.incarnation || h.echo.sent > now.mono || h.echo.sent <= peer_clock_.asleep()) return;
    if (h.echo.sent > newest_echoed_) {
        newest_echoed_ = h.echo.sent;
        if (now.mono - h.echo.sent < around.timing.suspect) last_grant_ = now.mono;
    }
    renew_permit(now, h.echo.sent + P(), out);
}

void Membership::send_heartbeat(Now now, Effects& out) {
    Heartbeat h;
    h.from = self_.node;
    h.incarnation = self_.incarnation;
    h.sent = last_sent_ = now.mono;
    h.role = role_;
    h.highest = durable_.highest;
    h.own = role_ == Role::joined ? joined_term_ : was_in_;
    if (peer_incarnation_ != 0 && peer_.sent != long_ago) h.echo = {peer_incarnation_, peer_.sent};
    h.greeting = greeting_.incarnation == peer_incarnation_ ? Echo{} : greeting_;
    bool const said = offer_.term != 0 && durable_.highest >= offer_.term && durable_.joined >= offer_.term;
    if (said) h.offer = offer_;
    h.newest = around.newest;
    h.store = self_.store;
    h.store_listed = listed();
    h.disk_fresh = disk_fresh_;
    h.disk_ok = disk_answers(now);
    h.abstains = around.abstains;
    h.cluster = around.cluster;
    h.fitness = around.fitness;
    h.scheduling_delay_us = around.scheduling_delay_us;
    h.networks = around.networks;
    h.disk_latency_us = static_cast<std::uint32_t>(std::min<std::int64_t>(disk_took_.count() / 1000, 4'000'000'000));
    out.push_back(effect::SendHeartbeat{h});
}

void Membership::step_down(Now now, char const* because, Effects& out) {
    void_permit(out);
    accepting_ = 0;
    if (role_ != Role::seeking) seek(now, because);
}

// ---- time -------------------------------------------------------------------------------------------------------------------

void Membership::persisted(Now now, Terms const& durable, Duration took, Effects& out) {
    lapse(now);
    fsyncs_.add(took);
    durable_.highest = std::max(durable_.highest, durable.highest);
    durable_.joined = std::max(durable_.joined, durable.joined);
    durable_.alone = std::max(durable_.alone, durable.alone);
    if (offer_.term != 0 || accepting_ != 0) heartbeat_owed_ = true;
    advance(now, out);
}

void Membership::advance(Now now, Effects& out) {
    lapse(now);
    accept_when_durable(now, out);
    go_on_by_itself(now, out);
    make_offer_if_due(now);
    start_cycle_if_due(now, out);
    start_read_if_due(now, out);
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
        if (disk_free && own_slot_read_ && !reread_ && seed_due()) earlier(next_cycle_);
        break;
    case Role::alone:
        earlier(permit_end_);
        if (takeover_at() != forever && takeover_at() >= now.mono) earlier(takeover_at() + Duration{1});
        if (disk_free && own_slot_read_ && !reread_ && (forced_ || disk_is_a_vote())) earlier(next_cycle_);
        break;
    case Role::seeking: {
        bool const waits_for_store = accepting_ != 0 || (step_ == Step::two && claim_ > foreign_ && durable_.alone < claim_);
        if (disk_free && own_slot_read_ && !reread_ && !waits_for_store)
            earlier(std::max(next_cycle_, peer_awaited_until()));
        break;
    }
    }
    if (disk_free && (role_ == Role::joined || (role_ == Role::alone && only_vote()) || !own_slot_read_ || reread_)) earlier(next_read_);
    return at;
}

ResumeState Membership::resume(Now) const {
    ResumeState r;
    r.self = self_.node;
    r.role = role_;
    r.forced = forced_;
    r.incarnation = self_.incarnation;
    r.peer_incarnation = role_ == Role::joined ? joined_with_ : peer_incarnation_;
    r.peer_sent = peer_.sent;
    r.highest = wanted_.highest;
    r.joined_term = joined_term_;
    r.granted_term = granted_term_;
    r.alone_term = alone_term_;
    r.was_in = was_in_;
    r.permit_end = permit_end_;
    r.r_last = r_last_;
    r.started = started_;
    r.last_grant = last_grant_;
    r.last_grant_sent = newest_echoed_;
    r.beat = own_slot_.beat;
    r.peer_slot = peer_slot_;
    r.peer_slot_seen = peer_slot_seen_;
    r.takeover_slot_seen = takeover_slot_seen_;
    r.takeover_slot_term = takeover_slot_term_;
    r.newest = around.newest;
    r.joined_with = joined_with_;
    return r;
}

}  // namespace clusterd
