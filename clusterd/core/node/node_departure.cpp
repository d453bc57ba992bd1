// How a node gives up what it has: because it is stopped (SIGTERM), or because something on it can't be; and when its peer is lost.
// Part of Node; called by node.cpp at every step.
#include "clusterd/core/placement/failover_policy.hpp"
#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node_impl.hpp"

#include <algorithm>
#include <utility>

namespace clusterd {

// Wanted here, killed in vain, and possible on a peer that could have it: that group would be blocked for as long as this node holds a
// permit. Where nobody could take it, giving up would only end the rest as well. While an emergency stop isn't over nothing can even be found out here, and all is dead.
void Node::Impl::find_unstoppable(Now now) {
    bool const was = giving_up;
    giving_up = false;
    if (gave_up || !(unproven || reconciler.anything_unstoppable()) || !peer_can_take() || !disk_could_decide(now)) return;
    auto const in_this_term = [&](DecisionId id) { return id.term == membership.term(); };
    if (!in_this_term(replication.acting()->id) || !in_this_term(reports[at(peer())]->under)) return;  // it has just joined: not settled yet
    for (auto const& g : spec().groups) {
        auto const it = replication.acting()->groups.find(g.name);
        if (it == replication.acting()->groups.end() || it->second.owner != self() || !it->second.wanted_online || !possible_now(g, *replication.acting(), peer())) continue;
        std::string const resource = reconciler.unstoppable(g);
        if (!unproven && (resource.empty() || (!it->second.draining_to && it->second.held_offline.contains(resource)))) continue;
        giving_up = true;
        unstoppable = unproven ? "something that was killed" : resource + " of group " + g.name;
    }
    if (giving_up && !was) giving_up_since = now.mono;
}

// If this node went, the other one could go on by the quorum disk.
bool Node::Impl::disk_could_decide(Now now) const {
    return spec().quorum_disk && membership.peer().disk_ok && membership.disk_votes() && membership.peer_heard(now);
}

bool Node::Impl::others_moved_away() const {
    return std::none_of(spec().groups.begin(), spec().groups.end(), [&](GroupSpec const& g) {
        auto const it = replication.acting()->groups.find(g.name);
        return it != replication.acting()->groups.end() && it->second.owner == self() && possible_now(g, *replication.acting(), peer()) && reconciler.unstoppable(g).empty();
    });
}

// docs/internals/protocol.md: where even killing can't be proven, the node gives up its permit instead of blocking for ever. The
// peer then goes to the quorum disk and takes over once this permit is over; what was killed runs no code of its own any more, and
// the gate is closed. This node takes part again once nothing is left.
void Node::Impl::give_up_if_stuck(Now now, Effects& out) {
    membership.set_handing_down(false);
    if (gave_up) {
        bool const serves = membership.peer().role == Role::alone, may_yet = now.mono < back_at - store_pause + spec().timing.permit;
        bool const waits = now.mono < back_at && membership.peer_heard(now) && (serves || may_yet) && !(unheard && talks());
        if (emergency || reconciler.anything_running() || waits || (unstoppable.empty() && replication.unstored_since() != forever)) return;
        gave_up = false;
        membership.take_part();
        out.push_back(effect::RecordEvent{Severity::info, "", "", (!unstoppable.empty() ? "nothing is left of " + unstoppable : unheard ? (talks() ? "decisions reach the other node again" : "only heartbeats reach the other node, but that one doesn't serve, or has for a minute") : "the state directory can be written") + ": " + name_of(spec(), self()) + " takes part again", EventKind::takes_part_again});
        return;
    }
    give_up_if_nothing_can_be_stored(now, out);
    if (!gave_up) give_up_if_unheard(now, out);
    if (!giving_up || (!unproven && !others_moved_away() && now.mono - giving_up_since < move_patience)) return;
    give_up(now, ReasonCode::released_for_unstoppable, out);
    out.push_back(effect::RecordEvent{Severity::critical, "", "", unstoppable + " can't be stopped here: " + name_of(spec(), self()) + " gives up its permit, so that " +
                                                                      name_of(spec(), peer()) + " can take over. End what is left by hand, or restart the machine", EventKind::gives_up});
}

void Node::Impl::step_down_if_unproven(Now now, Effects& out) {
    if (unproven && membership.role() == Role::alone && !membership.by_itself()) membership.step_down(now, ReasonCode::released_for_leftovers, out);
}

void Node::Impl::give_up(Now now, ReasonCode because, Effects& out) {
    giving_up = unheard = false;
    gave_up = true;
    membership.abstain();
    membership.step_down(now, because, out);
    out.push_back(effect::EmergencyStop{"the permit is given up"});
    emergency = true;
}

// A group that the other node could run, and neither does, nor is about to. Empty: there is none, or going would end what only this node can run.
std::string Node::Impl::kept_offline() const {
    Decision const& d = *replication.acting();
    auto const known = known_reports();
    std::string kept;
    for (auto const& g : spec().groups) {
        auto const it = d.groups.find(g.name);
        if (it == d.groups.end() || !it->second.wanted_online || it->second.maintenance_until != 0) continue;
        std::array<bool, 2> serves{};
        auto const down = with_dependents(g, it->second.held_offline);
        for (auto n : {self(), peer()}) {
            if (!known[at(n)]) {
                if (joined()) return {};
                continue;  // it seeks, and runs nothing
            }
            bool all = true, any = false;
            for (auto const& r : g.resources) {
                auto const e = known[at(n)]->resources.find(r.name);
                if (e == known[at(n)]->resources.end() || !r.affects_group || down.contains(r.name)) continue;
                if (e->second.state == ResourceState::online_pending || e->second.state == ResourceState::offline_pending) return {};
                all = all && (!r.possible[at(n)] || e->second.state == ResourceState::online);
                any = any || r.possible[at(n)];
            }
            serves[at(n)] = all && any && !leaves_for_obstacle(*known[at(n)], g);
        }
        bool const possible_there = possible_now(g, d, peer());
        if (serves[at(self())] && !possible_there) return {};
        bool const asked_for = std::any_of(g.resources.begin(), g.resources.end(), [&](ResourceSpec const& r) { return r.affects_group && !down.contains(r.name); });
        auto const used_up = [&](NodeIndex n) { return known[at(n)] && known[at(n)]->failed_groups.contains(g.name); };
        bool const stays = used_up(peer()) || (used_up(self()) && !may_fail_over(g, it->second, *known[at(self())], last.wall_ms));
        if (kept.empty() && asked_for && possible_there && !serves[0] && !serves[1] && !stays) kept = g.name;
    }
    return kept;
}

// The other node could go on, and would take what it finds.
bool Node::Impl::peer_could_take_over(Now now) const {
    DecisionPtr const& acting = replication.acting();
    if (!acting || acting->paused[at(peer())] || !disk_could_decide(now) || membership.peer().abstains || !membership.peer().store_listed) return false;
    DecisionPtr const& theirs = replication.follower_brought();
    if (theirs && theirs->id == membership.peer().newest && theirs->stores[at(Voter::quorum_disk)] != membership.disk_id()) return false;  // it was away when this disk got its vote, and won't claim it
    auto const& r = reports[at(peer())];
    return joined() ? (r ? !r->leaving && !r->giving_up : !talks()) : membership.role() == Role::alone;
}

// The last thing before this node goes: the other one will find all that was decided. A decision that only this node's store holds may have been forced, and
// mustn't be lost: it is put on the quorum disk first (tests/traces/seeds/33).
bool Node::Impl::hand_down() {
    DecisionId const in_own_slot = membership.slot_settled() ? membership.own_slot().newest : membership.confirmed_on_disk();  // also from before a join (tests/traces/seeds/23)
    DecisionId const known = std::max({membership.peer().newest, membership.peer_slot().newest, in_own_slot});
    membership.set_handing_down(known < replication.acting()->id);
    return !membership.handing_down();
}

// A node that has quorum and can't store what is decided keeps both from deciding anything. Where that leaves a group offline, it goes: the other one decides with the
// quorum disk.
void Node::Impl::give_up_if_nothing_can_be_stored(Now now, Effects& out) {
    Instant const since = replication.unstored_since();
    Duration const patience = std::max(store_patience, spec().timing.permit);
    bool const mute = !leaving && since != forever && now.mono - since >= patience && sync_up && peer_could_take_over(now);
    std::string const group = mute ? kept_offline() : std::string();
    if (group.empty()) {
        kept_since = forever;
        asked_to_store = peer_stored = long_ago;
        return;
    }
    kept_since = std::min(kept_since, now.mono);
    if (now.mono - kept_since < patience) return;  // a restart may be under way
    bool const answered = asked_to_store != long_ago && peer_stored >= asked_to_store && now.mono - peer_stored < patience;  // handing down may have taken long
    if (!answered) {  // both may have lost the same storage: then what runs here had better go on
        if (now.mono - asked_to_store < ask_pace) return;
        asked_to_store = now.mono;
        out.push_back(effect::Say{Word::do_you_store});
        return;
    }
    if (now.mono - peer_stored < ask_pace) return;  // if it was one storage, and that is back, this node finds out by then
    if (!hand_down()) return;
    unstoppable.clear();
    back_at = now.mono + store_pause;
    give_up(now, ReasonCode::released_for_state_directory, out);
    out.push_back(effect::RecordEvent{Severity::critical, "", "", "the state directory can't be written, so nothing can be decided, and group " + group + " is offline: " + name_of(spec(), self()) + " gives up its permit, so that " +
                                                                      name_of(spec(), peer()) + " can go on. Make room, or repair the filesystem", EventKind::gives_up});
}

// A group of this node's that has used up its restarts here, and that the other one could have, or was to have. Empty: there is none, or this node runs something that only it can.
std::string Node::Impl::failed_for_good() const {
    Decision const& d = *replication.acting();
    Report const& here = reconciler.report();
    std::string failed;
    for (auto const& g : spec().groups) {
        auto const it = d.groups.find(g.name);
        if (it == d.groups.end() || it->second.owner != self() || !it->second.wanted_online || it->second.maintenance_until != 0) continue;
        bool const possible_there = possible_now(g, d, peer()) && may_fail_over(g, it->second, here, last.wall_ms);
        auto const any_is = [&](ResourceState state) {
            return std::any_of(g.resources.begin(), g.resources.end(), [&](ResourceSpec const& r) {
                auto const e = here.resources.find(r.name);
                return e != here.resources.end() && e->second.state == state;
            });
        };
        bool const runs = any_is(ResourceState::online);
        if (runs && !possible_now(g, d, peer())) return {};
        bool const on_its_way = it->second.draining_to && !runs && !any_is(ResourceState::offline_pending);  // it stopped here, and the other one doesn't hear it
        if (on_its_way || possible_there) failed = g.name;
    }
    return failed;
}

// Joined, but only heartbeats pass: a firewall, or packets that are too large for the way. Nothing can be decided then, nor said of what fails here. Where the
// other node could run it, this one goes, as above. Not both of them at once: the second one hears that the first one has gone.
void Node::Impl::give_up_if_unheard(Now now, Effects& out) {
    Duration const patience = std::max(store_patience, spec().timing.permit) + (self() == NodeIndex::a ? Duration{0} : ask_pace);
    bool const mute = !leaving && joined() && !talks() && now.mono - mute_since() >= patience && peer_could_take_over(now);
    std::string const group = mute ? failed_for_good() : std::string();
    if (group.empty() || !hand_down()) return;
    unstoppable.clear();
    back_at = now.mono + store_pause;
    give_up(now, ReasonCode::released_for_sync_channel, out);
    unheard = true;
    out.push_back(effect::RecordEvent{Severity::critical, "", "", "only heartbeats pass between the nodes, so nothing can be decided, and group " + group + " can't go where it would run: " + name_of(spec(), self()) + " gives up its permit, so that " +
                                                                      name_of(spec(), peer()) + " can go on. Let TCP port 7780 through on the links, and packets of full size", EventKind::gives_up});
}

// "Dynamic quorum" in protocol.md: where no quorum disk could let the other node go on, the one that leaves gives its vote back, last of all.
std::optional<NodeIndex> Node::Impl::gives_vote_back() const {
    Report const* const theirs = known_reports()[at(peer())];
    if (!joined() || !theirs || theirs->leaving == leaving) return {};
    bool const disk_votes = spec().quorum_disk && replication.acting() && replication.acting()->stores[at(Voter::quorum_disk)] != 0;
    bool const disk_stays = disk_votes && (leaving ? membership.peer().disk_ok : membership.disk_answers(last) && membership.disk_votes());
    if (disk_stays) return {};
    if (leaving) return reconciler.anything_running() ? std::nullopt : std::optional(self());
    return peer_left() ? std::optional(peer()) : std::nullopt;
}

// It said that it is being stopped, and that nothing runs there any more.
bool Node::Impl::peer_left() const {
    auto const& theirs = reports[at(peer())];
    return theirs && theirs->leaving && std::all_of(theirs->resources.begin(), theirs->resources.end(), [](auto const& r) { return r.second.stopped; });
}

void Node::Impl::leave_if_done(Now now, Effects& out) {
    if (!leaving || left || emergency || reconciler.anything_running()) return;
    Rights const r = rights(now);
    if (r.peer_takes && replication.acting()) {
        for (auto const& g : spec().groups) {
            auto const it = replication.acting()->groups.find(g.name);
            if (it != replication.acting()->groups.end() && it->second.owner == self() && possible_now(g, *replication.acting(), peer())) return;
        }
    }
    // The leader stays until what it handed over is online there: it tells the tale, and its grants keep the other's permit.
    bool const patient = now.mono - leaving_since < leave_patience;
    if (joined() && membership.leads() && timelines.any() && patient) return;
    if (joined()) {
        // Does it hang? Within P that is known, and then this node's vote may be what the other one needs.
        if (spec().quorum_disk && membership.disk_busy() && membership.disk_answers(now) && now.mono - membership.disk_busy_since() > spec().timing.permit / 5) return;
        auto const& votes = replication.acting() ? replication.acting()->stores : std::array<StoreId, 3>{};
        bool const gives_back = gives_vote_back() == self() && (votes[at(self())] != 0 || votes[at(Voter::quorum_disk)] != 0);
        if (gives_back && given_back_since == long_ago) given_back_since = now.mono;
        if (gives_back && now.mono - given_back_since < vote_patience) return;
        if (!spec().quorum_disk || votes[at(Voter::quorum_disk)] == 0 || !membership.disk_answers(now)) {
            left = true;
            out.push_back(effect::Left{});
            return;
        }
    }
    // The disk is told that everything here is stopped: the peer needn't wait, nor switch this machine off, also where it is started only after this one is gone.
    if (marked_since == long_ago) {
        marked_since = now.mono;
        membership.abstain();
        membership.step_down(now, ReasonCode::released_for_shutdown, out);
        membership.advance(now, out);
    }
    bool const marked = !spec().quorum_disk || membership.stop_marked();
    if (marked || now.mono - marked_since >= mark_patience) {
        left = true;
        out.push_back(effect::Left{});
    }
}

void Node::Impl::note_loss() {
    switch (membership.role()) {
    case Role::joined:
        was_joined = true;
        peer_lost = peer_off = false;
        break;
    case Role::seeking: break;
    case Role::alone:
        if (!std::exchange(was_joined, false)) break;
        bool const left_cleanly = reports[at(peer())] && reports[at(peer())]->leaving;
        bool const there = membership.peer_last_heard() > membership.seeking_since();  // it can't join, or isn't heard by both ways
        peer_lost = !left_cleanly && !there;
        if (peer_lost) lost_in = membership.term();
    }
}

}  // namespace clusterd
