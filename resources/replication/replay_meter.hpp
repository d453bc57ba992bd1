// Estimates from a replica's log positions how far its replay lags, and how long a promotion would wait for it.
#pragma once

#include "clusterd/core/model/copy_orders.hpp"

#include <deque>

namespace clusterd {

class ReplayMeter {
public:
    // Adds the attributes of copy_upkeep.hpp once some of the log has waited for a second. They change once a second. A long replay
    // that advances is also `applying` (copy_backlog.hpp).
    void observe(Instant now, std::uint64_t received, std::uint64_t replayed, CopyProperties& attributes);

private:
    struct Sample {
        Instant time;
        std::uint64_t offset = 0;
    };
    void measure_speed(Instant now, std::uint64_t replayed);

    std::deque<Sample> waiting_;  // When the log that is not replayed yet was first seen.
    Sample replayed_{long_ago};
    std::uint64_t bytes_per_ms_ = 32U << 10U;  // This guess stands until a backlog has been replayed.
    int seconds_of_progress_ = 0;
    CopyProperties shown_;
};

}  // namespace clusterd
