// How two nodes come together again without the quorum disk: who offers a term, who takes it, and how long a node that seeks waits for that (protocol.md,
// "Rejoin"). A part of membership.
#include "clusterd/core/membership/membership.hpp"

#include <algorithm>

namespace clusterd {

bool Membership::rejoin_possible() const {
    if (peer_incarnation_ == 0 || around.abstains || peer_.abstains || peer_is_of_another_cluster()) return false;
    if (peer_.role == Role::alone) return true;                 // it will offer
    if (can_be_joined_again()) return true;
    if (!listed() && !no_cluster_yet()) return peer_.store_listed;
    if (no_cluster_yet() && peer_.store_listed) return true;    // it has to be alone first, and then offers
    bool const new_pair = no_cluster_yet() && !peer_.newest.exists();
    return new_pair && (!self_.has_disk || disk_fresh_ || peer_.disk_fresh);
}

// Neither is alone. Both stores hold all that was ever stored in them: one that was made anew has another id, and isn't listed. Who gave its vote
// back (listed as 0) has forgotten nothing either, and since then nothing was decided without this node. A listed store that holds nothing is that of a
// pair's very first start; where a disk has a vote, that decides.
bool Membership::can_be_joined_again() const {
    if (!listed()) return false;
    if (peer_listed()) return peer_.newest.exists() || around.listed[2] == 0;
    return peer_.newest.exists() && around.listed[at(other(self_.node))] == 0;
}

// It has decided what neither the disk nor this node knows, as who goes on by an operator's force does: to go on without it would undo that.
bool Membership::peer_decided_apart() const {
    DecisionId const theirs = peer_.newest.term == joined_term_ ? peer_brought_ : peer_.newest;  // one of this term that only it has never counted; what that was built on may have
    return theirs > std::max({around.newest, own_slot_.newest, shown_.newest});
}

// Seeking: whoever hears the peer joins it and needs no disk. But not for ever: it may be unable to store that it joins, or to say what it decided.
Instant Membership::peer_awaited_until() const {
    Instant const heard_until = std::max(last_echo_, started_) + around.timing.suspect;
    if (last_echo_ < started_) return heard_until;  // it may be about to be heard
    if (!rejoin_possible()) return long_ago;
    if (peer_.role == Role::alone && peer_decided_apart()) return heard_until;
    Instant const since = std::max(seeking_since_, echoed_since_);
    bool const serves = permit_end_ > since;  // what runs here is to go on
    Instant until = since + (serves ? P() / 2 : std::max<Duration>(P(), std::chrono::seconds(1)));
    if (serves && around.anything_online) until = std::min(until, last_moment_to_claim() - fsync_p99());
    if (!around.can_talk && !around.anything_online && peer_.disk_ok && peer_decided_apart()) until = since + 2 * std::max<Duration>(P(), std::chrono::seconds(1));  // it is to win the disk
    return std::min(heard_until, until);
}

bool Membership::i_offer() const {
    if (around.abstains || peer_.abstains || peer_is_of_another_cluster() || peer_incarnation_ == 0 || peer_.role != Role::seeking || accepting_ != 0) return false;
    switch (role_) {
    case Role::joined: return false;
    case Role::alone: return true;
    case Role::seeking: break;
    }
    bool const first = self_.node == NodeIndex::a;
    if (no_cluster_yet()) {
        if (peer_.newest.exists() || peer_.store_listed) return false;
        if (!self_.has_disk) return first;
        return disk_fresh_ && (first || !peer_.disk_fresh);
    }
    if (!can_be_joined_again()) return false;
    if (!peer_.store_listed) return true;  // by what it has stored, if anything, it has no vote, and can't offer
    return around.newest > peer_.newest || (around.newest == peer_.newest && first);
}

void Membership::consider_offer_to_me(Now now, Heartbeat const& h) {
    Term const t = h.offer.term;
    bool const good = t != 0 && h.offer.to == self_.incarnation && h.echo.incarnation == self_.incarnation && h.role != Role::joined &&
                      leader_of(t) == h.from && t >= wanted_.highest && t > was_in_ && t > alone_term_ && !around.abstains && !peer_is_of_another_cluster() &&
                      (around.can_talk || h.role == Role::alone || !can_be_alone(now));
    if (!good) {
        accepting_ = 0;
        return;
    }
    accepting_ = t;
    wanted_.highest = std::max(wanted_.highest, t);
    wanted_.joined = std::max(wanted_.joined, t);
    offer_ = {};
}

void Membership::accept_when_durable(Now now, Effects& out) {
    if (accepting_ == 0 || role_ != Role::seeking) return;
    if (durable_.highest < accepting_ || durable_.joined < accepting_) return;
    Term const t = accepting_;
    accepting_ = 0;
    if (wanted_.highest > t || alone_term_ >= t) return;  // something newer came while it was stored
    // A peer that was started again, and has decided since, within what is left of the permit that its predecessor gave? This machine may have been paused, and
    // that clock is gone by which it could tell. As joined it would go on with what was taken over, until it hears of that.
    if (permitted(now) && joined_with_ != peer_incarnation_ && peer_.newest.term > around.newest.term) give_up_false_permit(out);
    become_joined(now, t, "took the peer's offer");
}

void Membership::make_offer_if_due(Now now) {
    if (!echo_fresh(now) || !i_offer() || (!around.can_talk && can_be_alone(now))) {  // who is alone does more than two that can't talk
        offer_ = {};
        return;
    }
    if (offer_.term != 0 && offer_.to == peer_incarnation_) return;
    Term const t = next_term(self_.node, std::max(wanted_.highest, foreign_));
    offer_ = {t, peer_incarnation_};
    wanted_.highest = t;
    wanted_.joined = std::max(wanted_.joined, t);
}

}  // namespace clusterd
