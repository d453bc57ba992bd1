// The part of membership for pairs whose third vote is a fence device or a gateway: how a node keeps its permit without its peer,
// when it becomes alone, and what it does when it hears the peer again. The rest of the class is in membership.cpp.
#include "clusterd/core/membership/membership.hpp"
#include "clusterd/core/model/catalogue.hpp"

#include <algorithm>

namespace clusterd {

bool Membership::holds_groups(Now now) const {
    return role_ == Role::seeking && tiebreaker_.current() && !abstains_ && outlasts_kill(now);
}

bool Membership::on_gateway_vote() const {
    return role_ == Role::alone && tiebreaker_.kind() == Tiebreaker::Kind::gateway && !forced_ && !only_vote();
}

bool Membership::may_fence_to_break_tie() const {
    bool const undecided = role_ == Role::seeking && !tiebreaker_.peer_off() && !only_vote() && !forcing_;
    return tiebreaker_.kind() == Tiebreaker::Kind::fence && undecided && tiebreaker_.current() && !abstains_;
}

std::set<std::string> const* Membership::groups_to_take_by_gateway(Now now) const {
    auto const serves = [](Heartbeat const& heard) {
        return heard.fitness.groups_online > 0 || claims_of(heard) != 0 || heard.role == Role::joined;
    };
    Heartbeat const* const deaf = deaf_peer(now);
    // One heartbeat counts for a whole permit, because its echo keeps the peer from seeing that this node is almost deaf.
    bool const peer_serves = (peer_view_.heard_within(now, P_drift()) && serves(peer())) || (deaf != nullptr && serves(*deaf));
    return on_gateway_vote() && !peer_serves ? gateway_.unanswered_groups(now, around.timing) : nullptr;
}

// A packet from before the last join is late or recorded, and says nothing about the peer.
void Membership::listen_for_deaf_peer(Now now, Heartbeat const& heartbeat) {
    if (tiebreaker_.kind() != Tiebreaker::Kind::gateway || heartbeat.cluster != around.cluster) return;
    if (heartbeat.highest >= terms_.joined()) deaf_peer_.hear(now, heartbeat, around.timing);
}

Heartbeat const* Membership::deaf_peer(Now now) const {
    if (role_ == Role::joined || forced_ || only_vote()) return nullptr;
    return deaf_peer_.heartbeat(now, around.timing);
}

Reason Membership::why_permit_ends() const {
    bool const needs_gateway = on_gateway_vote() || (role_ == Role::seeking && tiebreaker_.current() && !only_vote());
    return tiebreaker_.kind() == Tiebreaker::Kind::gateway && needs_gateway ? reasons::gateway_timed_out() : last_change();
}

void Membership::on_gateway_answer(Now now, Instant sent, Effects& out) {
    if (sent <= now.mono) gateway_.note_answer(sent, around.timing);
    advance(now, out);
}

// Only what was asked after the last grant to the peer counts, so the silence also outlasts the permits that this node gave.
bool Membership::on_addresses_probed(event::AddressesProbed const& round) {
    return role_ != Role::joined && round.sent >= r_last_ && gateway_.note_round(round, around.timing);
}

// A permit is not renewed in its last K: the guard may have stopped everything, and the peer may be about to take over.
void Membership::keep_permit_without_peer(Now now, Effects& out) {
    tiebreaker_.observe(around.tiebreak, role_, terms_.joined(), outlasts_kill(now));
    if (tiebreaker_.kind() == Tiebreaker::Kind::none) return;
    if (echo_fresh(now) && rejoin_possible()) last_contact_ = now.mono;
    if (tiebreaker_.kind() == Tiebreaker::Kind::gateway) {
        if (around.tiebreak.runs_contested_group && permitted(now)) return give_way(now, ReasonCode::deaf_peer_claims_group, out);
        bool const keeps = holds_groups(now) || (on_gateway_vote() && outlasts_kill(now));
        if (keeps && gateway_.answered() > long_ago) renew_permit(now, gateway_.answered() + P(), out);
    } else if (holds_groups(now) && permit_end_ - now.mono <= P() - around.timing.heartbeat) {
        renew_permit(now, now.mono + P(), out);
    }
}

bool Membership::wins_tie(Now now) const {
    if (abstains_ || terms_.accepting() != 0 || only_vote() || !listed()) return false;
    if (tiebreaker_.kind() != Tiebreaker::Kind::gateway) return tiebreaker_.peer_off();
    Tiebreaker::Facts const& facts = around.tiebreak;
    if (!gateway_.answers(now, around.timing) || facts.changes_config) return false;
    if (tiebreaker_.unbroken()) return now.mono - out_of_contact_since() >= around.timing.heartbeat;
    // The peer may have taken this node's groups. After a restart, the peer may even have taken them as the only vote.
    if (!facts.own_addresses_free || (facts.owns_fixed_group && !tiebreaker_.current())) return false;
    bool const peer_is_alone = peer_view_.heard_within(now, P_drift()) && peer().role == Role::alone;
    if (peer_is_alone && facts.contested == nullptr && (claims_of(peer()) & facts.claims) != 0) return false;
    return now.mono - out_of_contact_since() >= P_drift();
}

void Membership::give_way(Now now, ReasonCode because, Effects& out) {
    void_permit(out);
    tiebreaker_.note_permit_ended();
    out.push_back(effect::EmergencyStop{text_of(Reason{because})});
    seek(now, because);
}

// Both nodes evaluate the same two numbers, so only one of them stops. The next decision settles every overlap that is left.
bool Membership::loses_overlap(Heartbeat const& heartbeat) const {
    std::uint32_t const mine = around.fitness.groups_online;
    std::uint32_t const theirs = heartbeat.fitness.groups_online;
    if (mine == 0 || theirs <= around.tiebreak.groups_of_peer) return false;
    return mine != theirs ? mine < theirs : self_.node == NodeIndex::b;
}

void Membership::meet_after_tiebreak(Now now, Heartbeat const& heartbeat, Effects& out) {
    if (role_ == Role::joined || forced_ || only_vote() || !echo_fresh(now)) return;
    if (tiebreaker_.kind() == Tiebreaker::Kind::fence) {
        // The peer can be alone only if an operator has wrongly confirmed that this node is off.
        if (!tiebreaker_.current() || heartbeat.role != Role::alone || heartbeat.own <= terms_.was_in()) return;
        tiebreaker_.forget_rights();
        give_way(now, ReasonCode::peer_continued_without_fencing, out);
        return;
    }
    // A machine that was paused has not been alone itself, but may have missed a takeover.
    bool const peer_was_alone = tiebreaker_.kind() == Tiebreaker::Kind::gateway && heartbeat.role == Role::alone;
    if ((tiebreaker_.apart() || peer_was_alone) && permitted(now) && loses_overlap(heartbeat)) {
        give_way(now, ReasonCode::groups_ran_on_both_nodes, out);
    } else if (on_gateway_vote() && heartbeat.role == Role::alone) {
        seek(now, ReasonCode::both_nodes_were_alone);  // Only a seeking node accepts an offer.
    }
}

}  // namespace clusterd
