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
    std::uint64_t complaints = 0;             // The errors and warnings of an ext4 filesystem.
    std::uint64_t read_ms = 0, write_ms = 0;  // The time that the completed requests took.
    std::uint64_t sectors = 0;

    [[nodiscard]] std::uint64_t pending() const { return pending_reads + pending_writes; }
    // On Linux 6.1, device-mapper, RAID and DRBD count a request when it is submitted, and only its time when it is completed.
    [[nodiscard]] bool has_written_since(DiskCounters const& earlier) const {
        return write_ms != earlier.write_ms || (writes != earlier.writes && pending_writes <= earlier.pending_writes);
    }
    [[nodiscard]] bool has_read_since(DiskCounters const& earlier) const {
        return read_ms != earlier.read_ms || (reads != earlier.reads && pending_reads <= earlier.pending_reads);
    }
};

class StallMeter {
public:
    static constexpr Duration stall_after = std::chrono::seconds(3);

    // Call it every second. `probe_began` is `forever` unless a probe is waiting.
    void sample(Instant now, DiskCounters const& counters, Instant probe_began) {
        // A frozen filesystem still reads, so reads count only while they keep the disk busy.
        bool const has_progressed =
            counters.has_written_since(last_) || (counters.has_read_since(last_) && counters.pending_reads > 0);
        bool const was_paused = now - sampled_ >= stall_after && !is_stalled();
        if (has_progressed || was_paused) progress_ = now;
        pending_since_ = counters.pending() > 0 ? std::min(pending_since_, now) : forever;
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
