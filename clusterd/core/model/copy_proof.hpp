// How a planned move waits until the replica has shown a new write of the primary (resources/replication/write_proof.hpp).
#pragma once

namespace clusterd {

// In a driver's view: a move is due that can wait. A failover, a forced move and a node's shutdown cannot.
inline constexpr char const* proof_wanted_key = "proof-wanted";
// A primary that can give the proof has this attribute until it has done so. It delays the move as `copy_unflushed_key` does.
inline constexpr char const* copy_unproven_key = "unproven";

}  // namespace clusterd
