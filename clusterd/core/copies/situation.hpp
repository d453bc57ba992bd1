// Everything that the steps for one replicated resource depend on, collected anew for each round of a step.
#pragma once

#include "clusterd/core/model/copy_orders.hpp"
#include "clusterd/core/model/decision.hpp"
#include "clusterd/core/model/report.hpp"

namespace clusterd {

struct CopySituation {
    Now now;
    NodeIndex self = NodeIndex::a;
    ResourceSpec const& resource;
    CopyState const& own;
    CopyState const* peer = nullptr;     // It is null unless the peer is joined and has reported.
    CopyRecord const* record = nullptr;  // It is null until the leader has chosen the first current copy.
    OldCopy const* mark = nullptr;

    ResourceState state = ResourceState::unknown;  // The reconciler's state of the resource. Online means primary.
    bool promotion_due = false;                    // The reconciler would start the resource now.

    bool joined = false;
    bool may_run = false;
    bool may_start = false;
    bool owns = false;       // The decision gives the group to this node.
    bool peer_owns = false;  // The decision gives the group to the peer.
    bool wanted = false;     // The decision wants the resource online, on whichever node.
    bool must_stop = false;  // No server may stay on this node: clusterd is stopping, or the node may not run the resource.
    bool maintenance = false;
    bool moves_away = false;     // The group is to leave this node, and no failure makes that urgent.
    bool move_can_wait = false;  // That move is not forced, and this node is not being stopped.

    bool storage_is_ill = false;
    bool storage_may_recover = false;  // See StorageHealth.
    bool peer_is_blocked = false;      // The peer could not run the resource, as with a disk that has failed.
    bool storage_is_quick = false;     // It is tested only while the replica is suspected of being slow.

    bool peer_is_primary() const { return peer != nullptr && peer->role == CopyRole::primary; }
    bool peer_is_marked() const { return mark != nullptr && mark->node != self; }
    bool is_marked() const { return mark != nullptr && mark->node == self; }
    bool is_kept() const { return record != nullptr && record->kept == self; }
    bool is_unknown() const { return record != nullptr && has_unknown_data(*record, self, own); }
    // A server that was there before the first choice of a copy may be in production.
    bool awaits_adoption() const { return record == nullptr && own.foreign_server; }
    bool peer_is_undecided() const { return record != nullptr && CopyOrders::read(record->properties).undecided[at(other(self))]; }
    // The peer was the primary and has been demoted, and this replica does not have the end of its log yet.
    bool lacks_final_position() const {
        if (peer == nullptr || !peer->final_position || record == nullptr || record->last_primary == self) return false;
        return !own.position.reaches(*peer->final_position);
    }
};

}  // namespace clusterd
