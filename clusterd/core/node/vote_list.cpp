#include "clusterd/core/node/vote_list.hpp"

#include "clusterd/core/model/last_node.hpp"

#include <algorithm>

namespace clusterd {
namespace {

// The disk had a vote until a node left. Its content may be old, but a node that claims it has stored every later decision.
bool disk_may_vote_again(NodeView const& node) {
    Membership const& membership = node.membership;
    DecisionPtr const& base = node.replication.base();
    if (!(node.joined() || membership.forced()) || !base || !membership.disk_answers(node.now)) return false;
    DecisionId const on_disk = std::max(membership.own_slot().newest, membership.peer_slot().newest);
    return membership.disk_cluster() == base->cluster && on_disk <= base->id;
}

// The disk gets its vote back even while it is unreachable. Otherwise a disk that returns after a node has failed would be useless.
StoreId absent_disk_to_list(NodeView const& node) {
    QuorumDiskView const& disk = node.membership.disk();
    if (!node.joined() || disk.memory().withdrawn_wall_ms == 0 || node.membership.disk_answers(node.now)) return 0;
    DecisionId const on_disk = std::max(disk.memory().own.newest, disk.memory().peer.newest);
    bool const same_disk = !disk.was_read() || disk.id() == disk.memory().disk;
    return same_disk && on_disk <= id_of(node.replication.base()) ? disk.memory().disk : 0;
}

// Both nodes see an unused disk in place of the listed one, as after `clusterctl quorum replace`.
bool disk_was_replaced(NodeView const& node, StoreId listed) {
    Membership const& membership = node.membership;
    Heartbeat const& theirs = membership.peer();
    // Until the peer has this configuration, its heartbeats describe the previous disk.
    bool const peer_is_current =
        node.joined() && membership.peer_heard(node.now) && theirs.newest >= id_of(node.replication.base());
    bool const new_here = membership.disk_usable() && membership.disk_fresh() && membership.disk_id() != listed;
    return peer_is_current && new_here && theirs.disk_ok && theirs.disk_fresh;
}

StoreId next_disk_vote(NodeView const& node, StoreId listed) {
    Membership const& membership = node.membership;
    DecisionPtr const& base = node.replication.base();
    // A node that is alone keeps the disk, because its permit depends on that disk.
    if (base && base->transition.vote_suspended) return node.joined() ? 0 : listed;
    // What this node knows may describe a disk that the configuration no longer names.
    if (!node.spec().quorum_disk || (base && base->config->spec.quorum_disk != node.spec().quorum_disk)) return listed;
    if (!node.joined() && membership.only_vote() && !(membership.disk_fresh() && membership.disk_answers(node.now))) return 0;
    // A fresh disk is listed even if it is failing now. After the first decision it is no longer fresh, and never would be.
    if (listed == 0 && (membership.disk_fresh() || disk_may_vote_again(node))) return membership.disk_id();
    if (listed == 0) return absent_disk_to_list(node);
    // One decision removes the old disk, and the next one adds the new disk.
    if (disk_was_replaced(node, listed)) return 0;
    return listed;
}

bool builds_as_last_node(NodeView const& node) {
    DecisionPtr const& base = node.replication.base();
    return base && base->watched_disk != 0 && base->stores[at(node.self())] == node.start.store;
}

// Each of the two decisions builds on one that the disk has stored, and that bars the peer from every group.
bool becomes_last_node(NodeView const& node) {
    Membership const& membership = node.membership;
    if (membership.role() != Role::alone || membership.by_itself() || !membership.disk_votes()) return false;
    DecisionPtr const& base = node.replication.base();
    return base && !node.replication.base_unproven() && marks_bar(*base, node.peer());
}

}  // namespace

StoreId next_watched_disk(NodeView const& node, Decision const& before, Votes const& next) {
    if (next == before.stores) return before.watched_disk;
    return becomes_last_node(node) && next[at(Voter::quorum_disk)] == 0 ? before.stores[at(Voter::quorum_disk)] : 0;
}

bool keeps_vote_from_joined_peer(NodeView const& node) {
    return node.joined() && builds_as_last_node(node);
}

bool sees_another_disk(NodeView const& node) {
    return disk_was_replaced(node, node.replication.base()->watched_disk);
}

// With the disk's vote first, a peer that is lost between the two decisions costs the owner nothing.
Votes votes_after_first_return(NodeView const& node) {
    Votes votes = node.replication.base()->stores;
    if (node.membership.watches_disk() && disk_may_vote_again(node))
        votes[at(Voter::quorum_disk)] = node.membership.disk_id();
    else
        votes[at(node.peer())] = node.replication.follower_store();
    return votes;
}

std::optional<NodeIndex> node_returning_its_vote(NodeView const& node, bool leaving) {
    Report const* const theirs = node.known_reports()[at(node.peer())];
    if (!node.joined() || !theirs || theirs->leaving == leaving) return {};
    Membership const& membership = node.membership;
    DecisionPtr const& acting = node.replication.acting();
    if (acting && acting->watched_disk != 0) return {};  // The peer could run nothing with that vote.
    bool const disk_votes = node.spec().quorum_disk && acting && acting->stores[at(Voter::quorum_disk)] != 0;
    bool const usable_here = membership.disk_answers(node.now) && (leaving || membership.disk_votes());
    if (disk_votes && usable_here && membership.peer().disk_ok) return {};
    if (leaving) return node.reconciler.anything_running() ? std::nullopt : std::optional(node.self());
    return node.peer_left() ? std::optional(node.peer()) : std::nullopt;
}

// The first decision after a join lists a new store. Once a cluster exists, only one store changes at a time, and only on top of
// a committed decision. Otherwise each node could win two of three votes, by different lists.
Votes next_votes(NodeView const& node, bool leaving, Votes const& current) {
    Replication const& replication = node.replication;
    if (builds_as_last_node(node)) return current;
    if (becomes_last_node(node) && current[at(node.self())] == node.start.store) {
        Votes fewer = current;
        fewer[current[at(node.peer())] != 0 ? at(node.peer()) : at(Voter::quorum_disk)] = 0;
        return fewer;
    }
    std::optional<NodeIndex> const leaver = node_returning_its_vote(node, leaving);
    // The node that stays must already have a vote.
    auto const leaves = [&](NodeIndex index) { return replication.base() && leaver == index && current[at(other(index))] != 0; };
    Votes next = current;
    if (node.start.store != 0) next[at(node.self())] = leaves(node.self()) ? 0 : node.start.store;
    if (node.joined() && replication.follower_store() != 0)
        next[at(node.peer())] = leaves(node.peer()) ? 0 : replication.follower_store();
    if (replication.base() && (next != current || replication.base_unproven())) return next;
    // The disk's vote goes after the leaver's, so that the node that stays needs no other.
    bool const any_leaves = leaves(node.self()) || leaves(node.peer());
    next[at(Voter::quorum_disk)] = any_leaves ? 0 : next_disk_vote(node, current[at(Voter::quorum_disk)]);
    return next;
}

}  // namespace clusterd
