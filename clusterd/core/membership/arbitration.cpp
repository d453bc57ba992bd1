// The quorum disk's part of membership: the slot, the cycle, and what arbitration concludes from a read (protocol.md,
// "Arbitration", steps 1 to 3); and how a node goes on without it. The rest of the class is in membership.cpp.
#include "clusterd/core/membership/membership.hpp"

#include "clusterd/core/model/catalogue.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

namespace {
constexpr Duration health_read_pace = std::chrono::seconds(1);
constexpr Duration write_test_pace = std::chrono::seconds(10);
}

// ---- the quorum disk ---------------------------------------------------------------------------------------------------------

Slot Membership::next_slot(Now now) const {
    Slot s = disk_.own_slot();
    s.incarnation = self_.incarnation;
    s.beat = disk_.own_slot().beat + 1;
    s.state = Role::seeking;
    s.alone_term = terms_.published_alone();
    // Given only once all is certainly stopped. What it wrote `alone` with and lost is over as well: the reader compares with that.
    s.stopped_term = role_ == Role::seeking && !around.anything_running && !permitted(now) ? std::max(terms_.was_in(), terms_.published_alone()) : 0;
    if (disk_.staged() > s.newest) {
        s.newest = disk_.staged();
        s.area = disk_.staged_area();
    }
    s.wall_ms = now.wall_ms;
    return s;
}

void Membership::start_cycle_if_due(Now now, Effects& out) {
    if (!self_.has_disk || disk_busy()) return;
    bool const decision_waits = role_ == Role::alone && disk_.staged() > disk_.own_slot().newest;
    if (role_ == Role::joined && !seed_due() && !handing_down_due()) return;
    if (now.mono < next_cycle_ && !decision_waits) return;
    if (disk_.must_read()) return;  // a new incarnation reads its own slot first: start_read_if_due
    Flight f;
    f.stint = stint_;
    f.step = step_;
    switch (role_) {
    case Role::joined:
        f.seed = true;
        f.mine = next_slot(now);
        break;
    case Role::alone:
        if (!forced_ && !disk_is_a_vote() && !watches_disk()) return;  // another disk answers in its place: the permit runs out
        f.mine = next_slot(now);
        f.mine.state = Role::alone;
        break;
    case Role::seeking:
        if (terms_.accepting() != 0) return;
        if (now.mono < peer_awaited_until()) return;
        if (step_ == Step::two && !may_claim()) f.step = step_ = Step::one;  // it leaves: what it writes from here on is its stop mark
        if (step_ == Step::two) {
            terms_.choose_claim(self_.node);
            if (terms_.durable().highest < terms_.claim() || terms_.durable().alone < terms_.claim()) return;
            // It waited for this node's own disk, and didn't look: the peer may have won meanwhile, and must not be ended by a higher number.
            if (now.mono - looked_ > 2 * around.timing.heartbeat) f.step = step_ = Step::one;
        }
        if (step_ == Step::two) {
            terms_.publish_claim();
            f.mine = next_slot(now);
            f.mine.state = Role::alone;
            f.mine.stopped_term = 0;
        } else {
            f.mine = next_slot(now);
        }
        break;
    }
    f.id = next_id_++;
    disk_.begin_cycle(f.mine);  // written or not: the beat is used up, and the alone-term may be on the disk from now on
    flight_ = f;
    disk_since_ = now.mono;
    out.push_back(effect::DiskCycle{f.id, f.mine});
}

ReadExtras Membership::next_read_extras(Now now) const {
    if (role_ != Role::joined) return {};
    // While grants are late, the first cycle of an arbitration must not have to wait for a routine test.
    bool const routine = now.mono >= disk_.tested_at() + write_test_pace && now.mono - last_grant_ <= 2 * around.timing.heartbeat;
    // Whatever the disk has lost is then obsolete: both nodes have a later decision, and neither has been alone since.
    bool const both_current = around.newest.term == terms_.joined() && peer().newest.term == terms_.joined();
    return {.test_write = routine || disk_.owes_write_test(), .accept_older = both_current && newest_echoed_ > disk_.went_back_at()};
}

void Membership::test_disk(Now now, Effects& out) {
    disk_.want_write_test(now);
    next_read_ = now.mono;
    start_read_if_due(now, out);
}

void Membership::start_read_if_due(Now now, Effects& out) {
    if (!self_.has_disk || disk_busy()) return;
    bool const first = disk_.must_read();
    bool const cycling = (role_ == Role::alone && !only_vote()) || (role_ == Role::seeking && !echo_fresh(now));  // a cycle reads as well
    if (now.mono < next_read_ || (cycling && !first)) return;
    read_id_ = next_id_++;
    disk_since_ = now.mono;
    next_read_ = now.mono + health_read_pace;
    disk_.begin_read(now, next_read_extras(now));
    out.push_back(effect::DiskRead{read_id_});
}

void Membership::disk_elsewhere(Now now) {
    disk_.note_replaced();
    next_read_ = now.mono;
}

void Membership::on_read(Now now, event::DiskReadDone const& done, Effects& out) {
    lapse(now);
    if (done.id != read_id_) return;
    read_id_ = 0;
    if (disk_.shows_older_contents(done)) {
        bool const is_news = disk_.went_back_at() == forever;
        disk_.note_older_contents(now);
        // Joined nodes accept the contents in a moment, so the status alone would hide a disk that loses writes.
        if (is_news) out.push_back(effect::RecordEvent{Severity::warning, {}, {}, "third vote: " + disk_.error()});
        next_read_ = now.mono + around.timing.suspect;
        return advance(now, out);
    }
    if (done.ok && disk_.is_new(done)) {
        heartbeat_owed_ = heartbeat_owed_ || disk_.was_read();  // another disk has no vote before the peer knows that this node reads it
        terms_.learn_from_own_slot(done.own);
        confirmed_ = {};
    }
    disk_.note_read(now, done);
    if (done.ok) {
        terms_.see(std::max({done.own.alone_term, done.own.stopped_term, done.peer.alone_term, done.peer.stopped_term}));
    } else if (disk_.must_read()) {
        next_read_ = now.mono + around.timing.heartbeat;
    }
    advance(now, out);
}

// Kept from the completion of the first read, in this stint, that showed it as it is.
void Membership::note_peer_slot(Now now, Slot const& slot) {
    disk_.note_peer_slot(slot);
    if (peer_slot_known_ && slot == peer_slot_) return;
    peer_slot_ = slot;
    peer_slot_known_ = true;
    peer_slot_seen_ = now.mono;
}

void Membership::on_cycle(Now now, event::CycleDone const& done, Effects& out) {
    lapse(now);
    if (done.id == 0 || done.id != flight_.id) return;
    Flight const f = flight_;
    flight_ = {};
    next_cycle_ = std::max(now.mono, done.started + around.timing.heartbeat);
    if (!done.ok) {
        disk_.note_failed_cycle(done);
        next_read_ = next_cycle_;
        advance(now, out);
        return;
    }
    disk_.note_cycle(now, done, f.mine);
    terms_.see(std::max(done.peer.alone_term, done.peer.stopped_term));
    if (f.seed) {
        disk_.note_seed(f.mine);
    } else if (f.stint == stint_) {  // else it was started in another role: it changes nothing
        note_peer_slot(now, done.peer);
        note_return_of_disk(now);
        looked_ = now.mono;
        if (role_ == Role::alone) decide_alone(now, done, out);
        else if (role_ == Role::seeking && f.step == Step::two) decide_step_two(now, done, out);
        else if (role_ == Role::seeking) decide_step_one(now, done);
        if (role_ == Role::alone && permitted(now)) {
            confirmed_ = f.mine.newest;
            if (forced_) end_force_if_carried(done);
        }
    }
    advance(now, out);
}

void Membership::decide_step_one(Now now, event::CycleDone const& done) {
    Slot const& y = peer_slot_;
    if (!baseline_known_) {
        baseline_known_ = true;
        baseline_beat_ = y.beat;
    }
    if (y.state == Role::alone && !retired(y.alone_term) && !quiet(done.started)) return;
    if (!may_claim() || terms_.accepting() != 0) return;
    terms_.choose_claim(self_.node);  // stored while it waits, so that step 2 costs no fsync
    if (lets_frozen_peer_win(now)) return;
    // A peer that lives has begun its cycles by now, and waiting for a dead one would only use up the permit of what runs here.
    Duration const longest_peer_delay = 4 * around.timing.heartbeat + 2 * disk_.last_latency();
    bool const waits_in_vain = around.unfit && around.anything_online && done.started >= peer_slot_seen_ + longest_peer_delay;
    if (!waits_in_vain && beats_to_wait() != 0 && y.beat < baseline_beat_ + beats_to_wait()) {
        Instant const until = preference_deadline();
        if (now.mono < until) {
            next_cycle_ = std::min(next_cycle_, until);
            return;
        }
    }
    step_ = Step::two;
    next_cycle_ = now.mono;
}

void Membership::decide_step_two(Now now, event::CycleDone const& done, Effects& out) {
    Slot const& y = peer_slot_;
    bool const lost = y.alone_term > terms_.alone();
    if (y.state == Role::alone && !retired(y.alone_term) && !quiet(done.started)) {
        if (lost) step_ = Step::one;  // the higher repeats, the lower goes back; neither has a permit
    } else if (lost) {
        step_ = Step::one;
    } else if (now.mono < done.started + P() && may_claim()) {
        become_alone(now, done.started, out);
        return;
    }
    if (step_ == Step::one) terms_.drop_claim();
}

void Membership::decide_alone(Now now, event::CycleDone const& done, Effects& out) {
    if (peer_slot_.alone_term > terms_.alone() && !is_last_node()) {
        void_permit(out);
        out.push_back(effect::EmergencyStop{text_of(reasons::peer_claimed_quorum_disk())});
        seek(now, ReasonCode::peer_claimed_quorum_disk);
        return;
    }
    if (now.mono < done.started + P() && disk_is_a_vote()) renew_permit(now, done.started + P(), out);
    next_cycle_ = std::max(now.mono, done.started + std::max(around.timing.heartbeat, P() / 10));
}

// ---- without it ---------------------------------------------------------------------------------------------------------------

void Membership::force(Now now) {
    if (on_gateway_vote()) seek(now, ReasonCode::force_being_stored);
    if (role_ != Role::seeking) return;
    forcing_ = true;
    because_ = ReasonCode::force_being_stored;
    // Above all that the other node may have decided without this one: what is decided from here on is what counts when it comes back.
    terms_.drop_claim();
    terms_.see(std::max(terms_.wanted().highest, terms_.foreign()) + 1'000'000);
    terms_.choose_claim(self_.node);
    (void)now;
}

// From here on the disk says so: it names all that was decided meanwhile, and the permit lasts no longer than this cycle gives it. That the peer is off the operator has
// said for as long as this node is alone; a worker that goes on, and doesn't know that, waits by the slot.
void Membership::end_force_if_carried(event::CycleDone const& done) {
    if (!disk_is_a_vote() || confirmed_ < around.newest || done.started + P() < permit_end_) return;
    forced_ = false;
    off_in_ = stint_;
    takeover_slot_seen_ = peer_slot_seen_;
    terms_.note_takeover_slot(peer_slot_);
}

// By the newest decision known here. A store that was set back to an old copy may know an old one: so whoever is heard or read to know more is believed.
bool Membership::nobody_else_can_run(Now now) const {
    if (!only_vote() || abstains_ || terms_.accepting() != 0) return false;
    if (disk_.ok() && std::max(disk_.own_slot().newest, disk_.peer_slot().newest) > around.newest) return false;
    if (peer_heard(now)) return peer().role == Role::seeking && (peer().newest <= around.newest || peer_is_of_another_cluster());
    if (now.mono - std::max(peer_view_.heard_at(), began_) < around.timing.suspect) return false;
    if (is_last_node() && (had_quorum_ || !disk_answers(now) || !watches_disk())) return had_quorum_;
    if (self_.has_disk && !disk_.was_read()) return now.mono - began_ >= P();
    if (!disk_answers(now)) return true;
    // Who was forced to go on without this node may live by the disk.
    return peer_slot_known_ && (peer_slot_.state != Role::alone || retired(peer_slot_.alone_term) || (!disk_busy() && quiet(disk_since_)));
}

void Membership::go_on_by_itself(Now now, Effects& out) {
    if (role_ == Role::seeking && (forcing_ || nobody_else_can_run(now) || wins_tie(now))) {
        terms_.choose_claim(self_.node);
        if (terms_.durable().highest < terms_.claim() || terms_.durable().alone < terms_.claim()) return;
        terms_.use_claim_without_disk();
        bool const by_gateway = !forcing_ && !only_vote() && tiebreaker_.kind() == Tiebreaker::Kind::gateway;
        become_alone(now, by_gateway ? gateway_.answered() : now.mono, out);
        forced_ = std::exchange(forcing_, false);
        because_ = forced_ ? ReasonCode::forced_by_operator : ReasonCode::holds_only_vote;
        if (!forced_ && is_last_node()) because_ = ReasonCode::is_last_node;
        if (!forced_ && !only_vote()) because_ = by_gateway ? ReasonCode::reached_gateway : ReasonCode::peer_confirmed_off;
        if (by_gateway) tiebreaker_.note_gateway_vote();
    }
    // Not beside a cycle that may do it, while there is time: the peer counts from what that writes. A disk that hangs isn't waited for.
    bool const disk_may = forced_ && flight_.id != 0 && disk_answers(now);
    Duration const left = disk_may ? around.timing.kill + around.timing.suspect : P() - around.timing.heartbeat;
    if (by_itself() && !on_gateway_vote() && permit_end_ - now.mono <= left) renew_permit(now, now.mono + P(), out);
}

}  // namespace clusterd
