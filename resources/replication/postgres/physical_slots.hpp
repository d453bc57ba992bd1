// One attempt to give the replica the primary's physical slots, so that outside replicas continue after a promotion. It blocks.
//
// A new slot begins at the replica's last restart point, and is then advanced to the primary's position. A slot that needs older
// WAL is copied as a file, like a logical slot (slot_round.hpp).
#pragma once

#include "resources/replication/postgres/slot_round.hpp"

namespace clusterd::postgres {

inline constexpr char const* users_physical_slots =
    " FROM pg_replication_slots WHERE slot_type = 'physical' AND NOT temporary AND slot_name !~ '^clusterd_'";
inline constexpr char const* slot_is_not_lost = " AND wal_status IS DISTINCT FROM 'lost'";

// In the work directory: the names that were last seen on a primary. Other slots of a replica were made there, and are left alone.
inline constexpr char const* primary_physical_slots_file = "physical-slots";

// A receiver that keeps up soon needs no old WAL. So unless `is_overdue` is set, the round avoids a restart where it can.
// `pending` slots are about to be installed by a restart.
SlotRound run_physical_round(Installation const& installation, std::atomic<bool> const& cancelled, bool is_overdue,
                             std::size_t pending);

}  // namespace clusterd::postgres
