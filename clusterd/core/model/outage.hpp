// The facts and limits of the rule that outages add up (docs/internals/outages.md).
#pragma once

#include "clusterd/core/model/time.hpp"

#include <cstdint>

namespace clusterd {

inline constexpr Duration outage_limit = std::chrono::minutes(1), outage_window = std::chrono::minutes(15);
inline constexpr int crash_limit = 5;  // Within the same window.
// After a failure, a start or stop that does no work gets at least this long.
inline constexpr Duration time_without_progress = std::chrono::seconds(15);

// What a health check has seen of a server that does not pass it.
enum class Activity : std::uint8_t {
    unknown,
    works,  // It uses the processor or a disk.
    idle,
    hangs,  // It is idle, and answers nobody.
};

// Why a group is still on the node where one of its resources does not serve.
enum class Stay : std::uint8_t {
    none,
    short_outage,   // The outages have not reached the limit yet.
    no_standby,     // They have, and the owner has asked for a failover.
    progress,       // A start or a recovery is working.
    hold,           // Somebody has stopped another unit, or is restarting it.
    shared_change,  // A restart has failed after a change that the standby has too.
    no_space,
    written_limit,
};

}  // namespace clusterd
