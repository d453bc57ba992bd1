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
    tested_at_ = long_ago;
    if (memory_.withdrawn_wall_ms != 0) memory_ = {};
}

void QuorumDiskView::note_votes(Now now, Votes const& listed) {
    if (StoreId const disk = listed[at(Voter::quorum_disk)]; disk != 0) {
        if (disk != memory_.disk) memory_ = {};
        memory_.disk = disk;
        memory_.withdrawn_wall_ms = 0;
    } else if (memory_.disk != 0 && memory_.withdrawn_wall_ms == 0) {
        bool const node_left = (listed[at(NodeIndex::a)] == 0) != (listed[at(NodeIndex::b)] == 0);
        if (node_left) {
            memory_.withdrawn_wall_ms = std::max<std::int64_t>(now.wall_ms, 1);
        } else {
            memory_ = {};  // An operator is replacing the disk.
        }
    }
}

bool QuorumDiskView::shows_older_contents(event::DiskReadDone const& done) const {
    if (!done.ok) return done.disk != 0;
    if (extras_.accept_older || done.disk != memory_.disk) return false;
    return memory_.own.is_ahead_of(done.own) || memory_.peer.is_ahead_of(done.peer);
}

void QuorumDiskView::note_older_contents(Now now) {
    went_back_at_ = std::min(went_back_at_, now.mono);
    ok_ = false;
    stale_ = true;  // A cycle would overwrite the evidence.
    error_ = "its data has gone back to an older state: it was restored from a copy, or it lost a write";
}

void QuorumDiskView::remember(Slot const& own, Slot const& peer) {
    if (id_ != memory_.disk) return;
    memory_.own = {own.alone_term, own.newest};
    memory_.peer = {peer.alone_term, peer.newest};
}

void QuorumDiskView::begin_read(Now now, ReadExtras extras) {
    read_began_ = now.mono;
    extras_ = extras;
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
    went_back_at_ = forever;
    remember(done.own, done.peer);
    if (ok_ && extras_.test_write) tested_at_ = read_began_;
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
    remember(mine, done.peer);
    fresh_ = fresh_ && !mine.newest.exists() && !done.peer.newest.exists();
}

}  // namespace clusterd
