#include "clusterd/core/membership/disk_view.hpp"

#include "clusterd/core/model/catalogue.hpp"

#include <algorithm>

namespace clusterd {

QuorumDiskView::QuorumDiskView() : error_(text_of(reasons::quorum_disk_not_read())) {}

void QuorumDiskView::stage(DecisionId decision, std::uint8_t area) {
    staged_ = decision;
    staged_area_ = area;
}

// The heartbeats report ok() and fresh(), and what was true of the previous disk must not earn the new one a vote.
void QuorumDiskView::note_replaced() {
    stale_ = true;
    ok_ = false;
    fresh_ = false;
    error_ = text_of(reasons::quorum_disk_not_read());
}

void QuorumDiskView::note_read(Now now, event::DiskReadDone const& done) {
    // A successful read carries an error if the disk may not be written yet. Such a disk gives no vote.
    ok_ = done.ok && done.error.empty();
    error_ = done.error;
    if (!done.ok) return;
    last_latency_ = now.mono - done.started;
    stale_ = false;
    if (is_new(done)) meet(done.own);
    id_ = done.disk;
    cluster_ = done.cluster;
    fresh_ = !done.own.newest.exists() && !done.peer.newest.exists();
    peer_slot_ = done.peer;
}

// This node's slot is what the disk holds, except that the beat never goes back.
void QuorumDiskView::meet(Slot const& own) {
    ++disks_seen_;
    auto const beat = std::max(own_slot_.beat, own.beat);
    own_slot_ = own;
    own_slot_.beat = beat;
    written_area_ = own.area;
    staged_ = {};
    seeded_ = false;
}

void QuorumDiskView::note_failed_cycle(event::CycleDone const& done) {
    ok_ = false;
    error_ = done.error;
    stale_ = true;
}

void QuorumDiskView::note_cycle(Now now, event::CycleDone const& done, Slot const& mine) {
    ok_ = true;
    error_ = done.error;
    last_latency_ = now.mono - done.started;
    cycles_.add(last_latency_);
    written_area_ = mine.area;
    fresh_ = fresh_ && !mine.newest.exists() && !done.peer.newest.exists();
}

}  // namespace clusterd
