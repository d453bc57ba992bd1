// The attributes with which a driver says why its server does not serve. Each text has the server's own error.
#pragma once

#include "clusterd/core/model/copy_orders.hpp"

namespace clusterd {

// Why the last start has failed. It stays during the first seconds of the next attempt.
inline constexpr char const* failed_start_key = "failed-start";
// The reason for `copy_refuses_key`, as a clause.
inline constexpr char const* copy_refusal_key = "refusal";
// Who waits for which lock, as a clause. With `copy_refuses_key` it is about logins, and otherwise about writes.
inline constexpr char const* lock_wait_key = "lock-wait";
// The server rejects writes, or would as a primary, because it cannot save its data on this node. The data is intact.
inline constexpr char const* save_failure_key = "save-failure";

// The server cannot read a part of its own files.
inline constexpr char const* copy_damage_key = "damage";
// A primary names that part, and a replica that can read it repeats the name.
inline constexpr char const* damaged_part_key = "damaged-part";
inline constexpr char const* sound_part_key = "sound-part";

// The property of a CopyRecord that remembers the damage of a primary, until it is repaired or the copy is given up.
inline std::string damage_property(NodeIndex node) {
    return "damage" + std::to_string(at(node));
}

}  // namespace clusterd
