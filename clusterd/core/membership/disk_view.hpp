// What this node knows about the quorum disk: its identity, its health, its latency and the two slots.
//
// It records the results of reads and cycles. Membership starts them and draws the conclusions (arbitration.cpp).
#pragma once

#include "clusterd/core/membership/recent_durations.hpp"
#include "clusterd/core/membership/vote_memory.hpp"
#include "clusterd/core/membership/voter.hpp"
#include "clusterd/core/model/events.hpp"
#include "clusterd/core/model/invariant.hpp"

#include <string>

namespace clusterd {

class QuorumDiskView {
public:
    QuorumDiskView();

    // Health.
    bool ok() const { return ok_; }                      // The last request succeeded.
    std::string const& error() const { return error_; }  // Why it did not, for display.
    Duration last_latency() const { return last_latency_; }
    Duration slowest_cycle() const { return cycles_.longest(); }

    // Test writes.
    void want_write_test(Now now) { test_wanted_at_ = now.mono; }
    bool owes_write_test() const { return tested_at_ < test_wanted_at_; }
    Instant tested_at() const { return tested_at_; }  // The start of the last successful test.

    // Older contents. The shell reports them as a read that has failed but names the disk.
    VoteMemory const& memory() const { return memory_; }
    void restore_memory(VoteMemory const& memory) { memory_ = memory; }
    void note_votes(Now now, Votes const& listed);
    bool shows_older_contents(event::DiskReadDone const& done) const;
    void note_older_contents(Now now);
    bool has_gone_back() const { return went_back_at_ != forever; }
    Instant went_back_at() const { return went_back_at_; }  // When this node noticed it.

    // Identity.
    StoreId id() const { return id_; }
    Uuid const& cluster() const { return cluster_; }
    bool fresh() const { return fresh_; }    // No decision was ever written to it.
    bool seeded() const { return seeded_; }  // This node has written a decision to it while joined.
    std::uint64_t disks_seen() const { return disks_seen_; }

    // Slots.
    bool was_read() const { return disks_seen_ != 0; }
    // A new process must read before it writes. The same holds after a failed cycle, because another disk may respond next.
    bool must_read() const { return !was_read() || stale_; }
    Slot const& own_slot() const { return own_slot_; }    // As last written, whether or not the write has landed.
    Slot const& peer_slot() const { return peer_slot_; }  // As last read, in any role.
    bool slot_settled() const { return !must_read() && written_area_ == own_slot_.area; }

    // The decision that lies in one of this node's areas, for the next slot to name.
    DecisionId staged() const { return staged_; }
    std::uint8_t staged_area() const { return staged_area_; }
    void stage(DecisionId decision, std::uint8_t area);
    void unstage() { staged_ = {}; }

    void restore_beat(std::uint64_t beat) { own_slot_.beat = beat; }
    void note_peer_slot(Slot const& slot) { peer_slot_ = slot; }
    void note_replaced();
    // Whether this is the first successful read, the first of another disk, or the first since the disk went back.
    bool is_new(event::DiskReadDone const& done) const { return !was_read() || done.disk != id_ || has_gone_back(); }
    void begin_read(Now now, ReadExtras extras);
    ReadExtras read_extras() const { return extras_; }  // Of the read that is in progress.
    void note_read(Now now, event::DiskReadDone const& done);
    void begin_cycle(Slot const& mine) { own_slot_ = mine; }
    void note_failed_cycle(event::CycleDone const& done);
    void note_cycle(Now now, event::CycleDone const& done, Slot const& mine);
    void note_seed(Slot const& mine) { seeded_ = seeded_ || mine.newest.exists(); }

    BrokenInvariant broken_invariant() const {
        CLUSTERD_INVARIANT(was_read() || (id_ == 0 && !ok_ && !fresh_));
        CLUSTERD_INVARIANT(!seeded_ || own_slot_.newest.exists());
        CLUSTERD_INVARIANT(own_slot_.state != Role::joined);
        return nullptr;
    }

private:
    void meet(Slot const& own);
    void remember(Slot const& own, Slot const& peer);

    bool ok_ = false;
    std::string error_;
    Duration last_latency_{0};
    RecentDurations cycles_;

    ReadExtras extras_;
    Instant read_began_ = long_ago;
    Instant test_wanted_at_ = long_ago;
    Instant tested_at_ = long_ago;

    VoteMemory memory_;
    Instant went_back_at_ = forever;

    StoreId id_ = 0;
    Uuid cluster_{};
    bool fresh_ = false;
    bool seeded_ = false;
    std::uint64_t disks_seen_ = 0;

    bool stale_ = false;
    Slot own_slot_;
    Slot peer_slot_;
    std::uint8_t written_area_ = 0;  // The area named by the last write that is known to have landed.
    DecisionId staged_;
    std::uint8_t staged_area_ = 0;
};

}  // namespace clusterd
