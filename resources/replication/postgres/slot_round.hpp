// One attempt to make the replica's logical slots equal to the primary's. It blocks, and uses connections of its own.
//
// No command creates a slot at an earlier position. A missing slot is therefore copied as a file, which the server reads at its
// next start. After that the slot is advanced, and hot_standby_feedback makes the primary keep the catalog rows that the slot
// needs.
#pragma once

#include "resources/replication/postgres/installation.hpp"

#include <atomic>

namespace clusterd::postgres {

// The slots that should survive. Those that a subscription makes for the first copy of a table are made again when they are
// missing.
inline constexpr char const* lasting_slots =
    " FROM pg_replication_slots s WHERE slot_type = 'logical' AND NOT temporary AND confirmed_flush_lsn IS NOT NULL "
    "AND slot_name !~ '^pg_[0-9]+_sync_[0-9]+_[0-9]+$'";
inline constexpr char const* slot_is_valid =
    "(wal_status IS DISTINCT FROM 'lost' AND to_jsonb(s) ->> 'conflicting' IS DISTINCT FROM 'true')";
// Equal sets of slots have equal digests.
inline constexpr char const* digest_of_slots = "hashtext(string_agg(slot_name, ' ' ORDER BY slot_name))";

// In the work directory: the names that were last seen on a primary. Other slots of a replica were made there, and are left alone.
inline constexpr char const* primary_slots_file = "logical-slots";

struct SlotRound {
    std::string ready = {};                         // The digest of the primary's slots, if the replica has them all.
    std::string problem = {};                       // Otherwise, the cause.
    std::map<std::string, std::string> files = {};  // To be put into the data directory while the server is stopped.
};

SlotRound run_slot_round(Installation const& installation, std::atomic<bool> const& cancelled);

}  // namespace clusterd::postgres
