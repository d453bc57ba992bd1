// What the reconciler keeps about one resource's hold, and about a fault that has followed its group. See reconciler_holds.cpp.
#pragma once

#include "clusterd/core/model/hold.hpp"

#include <array>

namespace clusterd {

struct HoldState {
    Intervention seen = Intervention::none;  // By the driver, while the resource is online.
    // A unit is to stay stopped. The owner learns that from its driver, and any other node from the decision.
    bool unit_stays_stopped = false;
    bool is_disabled = false;
    bool retry_is_due = false;  // An operator has reset a unit that is `broken`.
    Instant runs_since = forever;
    bool has_passed_checks = false;  // Since then.
    bool was_owner = false;
    bool start_was_ordered = false;
    bool starts_held = false;  // The driver's next report only repeats what it was told.
    // A database has a hold. Its server is really stopped, but counts as online for what depends on it.
    bool is_vacant = false;
    bool server_stays_stopped = false;
    bool rests_on_full_filesystem = false;

    bool has_shared_fault() const { return seen == Intervention::full || seen == Intervention::unusable; }
    bool disturbs_group() const { return unit_stays_stopped || is_vacant || (seen != Intervention::none && !has_shared_fault()); }
    bool start_is_due() const { return retry_is_due || (seen == Intervention::stopped && !unit_stays_stopped); }
};

// While no service of a group serves, these pauses come before its third, its fourth and each further move.
inline constexpr std::array<Duration, 3> pauses_between_tries{std::chrono::minutes(2), std::chrono::minutes(5),
                                                              std::chrono::minutes(15)};

struct FollowedFault {
    std::int64_t failover_wall_ms = 0;  // When a failure of this resource brought the group here, or 0.
    bool began_here = false;            // An earlier failure of it had taken the group from this node.
    bool has_served = false;            // On this node, since the group has arrived.
    int moves = 0;                      // The failovers that it has caused in a row.
    Instant in_place_until = long_ago;  // Each further failure extends it.

    bool lasts() const { return in_place_until != long_ago; }
};

}  // namespace clusterd
