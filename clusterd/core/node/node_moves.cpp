// A move between two joined nodes, from the order to the first start: what is prepared ahead, and when the next owner may begin.
//
// The decision says *draining at A, then B*: B is named in advance. As soon as A reports, under that very decision, that nothing of the group does
// anything there any more, B begins; the decision `owner B` follows, and nobody waits for it. (protocol.md, "Decisions")
// What that rests on: from that report on nobody gives the group back to A but by way of B. A leader that calls a move off (planner.cpp, may_stay)
// either is A, and says no more that it has stopped anything, or is B, and begins nothing from then on.
// Called in every round of Node::step, by settle() and adopt().
#include "clusterd/core/node/node_impl.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/placement/planner.hpp"

#include <algorithm>

namespace clusterd {

// Another decision is acted on: what is on its way between the two?
void Node::Impl::follow_moves(Decision const* was, Decision const* is, Effects& out) {
    going.clear();
    coming.clear();
    if (!is) return;
    bool const as_configured = is->config && is->config->hash == config->hash;  // else this node is about to go over to another configuration
    for (auto const& [name, d] : is->groups) {
        if (!d.draining_to || *d.draining_to == d.owner) continue;
        (d.owner == self() ? going : coming).insert(name);
        if (!was && d.owner == self()) released.insert(name);  // of a worker before this one nobody knows what it has said
        if (d.owner == self() || !d.wanted_online) continue;
        auto const old = was ? was->groups.find(name) : is->groups.end();
        bool const known = was && old != was->groups.end() && old->second.draining_to == self();
        GroupSpec const* const g = known || !as_configured ? nullptr : find_group(spec(), name);
        if (g) ask_ahead(*g, out);  // while the peer takes it offline
    }
    std::erase_if(released, [this](std::string const& name) { return !going.contains(name); });
    if (std::erase_if(let_go, [this](std::string const& name) { return !coming.contains(name); }) != 0) reconciler.let_go(let_go);
    peer_said = {true, {}};
    released_under = {};
    judged = nullptr;
}

// What the peer has let go of begins here. It stays so also when the peer is lost: until it is decided otherwise, or this node's permit ends, for then the
// peer may take it over (Node::step).
void Node::Impl::take_what_is_let_go(Now now) {
    if (coming.empty() || !(peer_said.all || !peer_said.groups.empty())) return;
    DecisionPtr const& acting = replication.acting();
    Report const* const r = known_reports()[at(peer())];
    bool const counts = peer_lets_go && rights(now).may_start && joined() && acting->config->hash == config->hash && r && r->under == acting->id;
    if (!counts) return;
    PeerSaid const news = std::exchange(peer_said, {false, {}});
    std::size_t const known = let_go.size();
    for (std::string const& name : news.all ? coming : news.groups) {
        auto const g = named.find(name);
        if (!coming.contains(name) || g == named.end() || !all_stopped(*g->second, *r)) continue;
        if (called_off(name, self())) peer_said.groups.insert(name);  // unless nothing comes of that
        else let_go.insert(name);
    }
    if (let_go.size() != known) reconciler.let_go(let_go);
}

void Node::Impl::forget_what_was_let_go() {
    if (let_go.empty()) return;
    let_go.clear();
    reconciler.let_go(let_go);
}

// This node leads, and is about to decide that the group doesn't go to `to`.
bool Node::Impl::called_off(std::string const& group, NodeIndex to) const {
    DecisionPtr const& next = replication.proposed();
    if (!next) return false;
    auto const d = next->groups.find(group);
    return d == next->groups.end() || d->second.draining_to.value_or(d->second.owner) != to;
}

// Under which decision this node reports: none, where `all is stopped` would let the peer begin what is to stay here, or may be decided to.
DecisionId Node::Impl::reports_under() {
    DecisionPtr const& acting = replication.acting();
    if (!replication.confirmed()) return {};
    if (going.empty()) return acting->id;
    if (DecisionPtr const& next = replication.proposed(); next != judged) {
        judged = next;
        takes_back = std::any_of(going.begin(), going.end(), [this](std::string const& name) { return called_off(name, peer()); });
    }
    bool const binds = joined() && acting->id.term == membership.term() && !(judged && takes_back);
    return binds ? acting->id : DecisionId{};
}

// The report is new: what does it let go of?
void Node::Impl::note_released() {
    Report const& own = reconciler.report();
    if (going.empty() || !own.under.exists()) return;
    std::set<std::string> some;
    for (std::string const* resource : reconciler.news().resources) some.insert(*reconciler.group_of(*resource));
    bool const all = reconciler.news().whole || std::exchange(released_under, own.under) != own.under;
    for (std::string const& name : all ? going : some)
        if (auto const g = named.find(name); going.contains(name) && g != named.end() && all_stopped(*g->second, own)) released.insert(name);
}

}  // namespace clusterd
