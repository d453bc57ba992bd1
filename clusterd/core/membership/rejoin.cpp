// How two nodes come together again without the quorum disk: who offers a term, who takes it, and how long a node that seeks waits for that (protocol.md,
// "Rejoin"). A part of membership.
#include "clusterd/core/membership/membership.hpp"

#include "clusterd/core/model/catalogue.hpp"

#include <algorithm>

namespace clusterd {

bool Membership::rejoin_possible() const {
    if (peer_view_.incarnation() == 0 || abstains_ || peer().abstains || peer_is_of_another_cluster()) return false;
    if (peer().role == Role::alone) return true;                 // it will offer
    if (can_be_joined_again()) return true;
    if (!listed() && !no_cluster_yet()) return peer().store_listed;
    if (no_cluster_yet() && peer().store_listed) return true;    // it has to be alone first, and then offers
    bool const new_pair = no_cluster_yet() && !peer().newest.exists();
    return new_pair && (!self_.has_disk || disk_.fresh() || peer().disk_fresh);
}

// Neither is alone. Both stores hold all that was ever stored in them: one that was made anew has another id, and isn't listed. Who gave its vote
// back (listed as 0) has forgotten nothing either, and since then nothing was decided without this node. A listed store that holds nothing is that of a
// pair's very first start; where a disk has a vote, that decides.
bool Membership::can_be_joined_again() const {
    if (!listed()) return false;
    if (peer_listed()) return peer().newest.exists() || around.listed[at(Voter::quorum_disk)] == 0;
    return peer().newest.exists() && around.listed[at(other(self_.node))] == 0;
}

// It has decided what neither the disk nor this node knows, as who goes on by an operator's force does: to go on without it would undo that.
bool Membership::peer_decided_apart() const {
    DecisionId const theirs = peer().newest.term == terms_.joined() ? peer_brought_ : peer().newest;  // one of this term that only it has never counted; what that was built on may have
    return theirs > std::max({around.newest, disk_.own_slot().newest, disk_.peer_slot().newest});
}

void Membership::leave_peer(Now now) {
    if (role_ != Role::joined || (!is_last_node() && (!disk_votes() || !can_be_alone(now) || !may_claim()))) return;
    apart_until_ = now.mono + 2 * talk_patience();
    seek(now, ReasonCode::peer_delays_mark);
}

// A node that has left its peer returns to it if the disk does not renew its permit in time.
bool Membership::prefers_to_be_alone(Now now) const {
    bool const stays_apart = now.mono < apart_until_ && permit_end_ > now.mono + P() / 2;
    return (!around.can_talk || stays_apart) && can_be_alone(now);
}

// Seeking: whoever hears the peer joins it and needs no disk. But not for ever: it may be unable to store that it joins, or to say what it decided.
Instant Membership::peer_awaited_until() const {
    Instant const heard_until = std::max(peer_view_.last_echo(), started_) + around.timing.suspect;
    if (peer_view_.last_echo() < started_) return heard_until;  // it may be about to be heard
    if (!rejoin_possible() || seeking_since_ < apart_until_) return long_ago;
    if (peer().role == Role::alone && peer_decided_apart()) return heard_until;
    Instant const since = std::max(seeking_since_, peer_view_.echoed_since());
    bool const serves = permit_end_ > since;  // what runs here is to go on
    Instant until = since + (serves ? P() / 2 : std::max<Duration>(P(), std::chrono::seconds(1)));
    if (serves && around.anything_online) until = std::min(until, last_moment_to_claim() - fsync_p99());
    if (!around.can_talk && !around.anything_online && peer().disk_ok && peer_decided_apart()) until = since + 2 * std::max<Duration>(P(), std::chrono::seconds(1));  // it is to win the disk
    return std::min(heard_until, until);
}

bool Membership::i_offer() const {
    if (abstains_ || peer().abstains || peer_is_of_another_cluster() || peer_view_.incarnation() == 0 || peer().role != Role::seeking || terms_.accepting() != 0) return false;
    switch (role_) {
    case Role::joined: return false;
    case Role::alone: return true;
    case Role::seeking: break;
    }
    bool const first = self_.node == NodeIndex::a;
    if (no_cluster_yet()) {
        if (peer().newest.exists() || peer().store_listed) return false;
        if (!self_.has_disk) return first;
        return disk_.fresh() && (first || !peer().disk_fresh);
    }
    if (!can_be_joined_again()) return false;
    if (!peer().store_listed) return true;  // by what it has stored, if anything, it has no vote, and can't offer
    return around.newest > peer().newest || (around.newest == peer().newest && first);
}

void Membership::consider_offer_to_me(Now now, Heartbeat const& h) {
    Term const t = h.offer.term;
    bool const good = t != 0 && h.offer.to == self_.incarnation && h.echo.incarnation == self_.incarnation && h.role != Role::joined &&
                      leader_of(t) == h.from && t >= terms_.wanted().highest && t > terms_.was_in() && t > terms_.alone() && !abstains_ && !peer_is_of_another_cluster() &&
                      (h.role == Role::alone || !prefers_to_be_alone(now));
    if (!good) {
        terms_.stop_accepting();
        return;
    }
    terms_.begin_accepting(t);
    offer_ = {};
}

void Membership::accept_when_durable(Now now, Effects& out) {
    if (terms_.accepting() == 0 || role_ != Role::seeking) return;
    if (terms_.durable().highest < terms_.accepting() || terms_.durable().joined < terms_.accepting()) return;
    Term const t = terms_.accepting();
    terms_.stop_accepting();
    if (terms_.wanted().highest > t || terms_.alone() >= t) return;  // something newer came while it was stored
    // A peer that was started again, and has decided since, within what is left of the permit that its predecessor gave? This machine may have been paused, and
    // that clock is gone by which it could tell. As joined it would go on with what was taken over, until it hears of that.
    if (permitted(now) && joined_with_ != peer_view_.incarnation() && peer().newest.term > around.newest.term) give_up_false_permit(out);
    become_joined(now, t, ReasonCode::accepted_peer_offer);
}

void Membership::make_offer_if_due(Now now) {
    if (!echo_fresh(now) || !i_offer() || prefers_to_be_alone(now)) {  // who is alone does more than two that can't talk
        offer_ = {};
        return;
    }
    if (offer_.term != 0 && offer_.to == peer_view_.incarnation()) return;
    offer_ = {terms_.reserve_offer(self_.node), peer_view_.incarnation()};
}

}  // namespace clusterd
