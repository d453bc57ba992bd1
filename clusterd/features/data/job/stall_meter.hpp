// Tells a disk that hangs from one that is slow or idle. This class has no side effects.
#pragma once

#include "clusterd/core/model/time.hpp"

#include <algorithm>
#include <cstdint>

namespace clusterd {

// The kernel's numbers for a block device. They are all zero for a filesystem without one.
struct DiskCounters {
    std::uint64_t reads = 0, writes = 0;
    std::uint64_t pending_reads = 0, pending_writes = 0;
    std::uint64_t complaints = 0;  // The errors and warnings of an ext4 filesystem.
};

class StallMeter {
public:
    static constexpr Duration stall_after = std::chrono::seconds(3);

    // Call it every second. `probe_began` is `forever` unless a probe is waiting.
    void sample(Instant now, DiskCounters const& counters, Instant probe_began) {
        // A frozen filesystem still reads, so reads count only while they keep the disk busy.
        bool const has_progressed =
            counters.writes != last_.writes || (counters.reads != last_.reads && counters.pending_reads > 0);
        bool const was_paused = now - sampled_ >= stall_after && !is_stalled();
        if (has_progressed || was_paused) progress_ = now;
        pending_since_ = counters.pending_reads + counters.pending_writes > 0 ? std::min(pending_since_, now) : forever;
        waiting_since_ = std::max(progress_, std::min(pending_since_, probe_began));
        last_ = counters;
        sampled_ = now;
    }

    // Since then, something has been pending and nothing was completed.
    [[nodiscard]] Instant waiting_since() const { return waiting_since_; }
    [[nodiscard]] bool is_stalled() const { return waiting_since_ <= sampled_ - stall_after; }

private:
    DiskCounters last_;
    Instant sampled_ = long_ago, progress_ = long_ago, pending_since_ = forever, waiting_since_ = forever;
};

}  // namespace clusterd
