// The drivers' evidence that a copy is current, or is not (write_proof.hpp and copy_stamps.hpp in resources/replication).
#pragma once

namespace clusterd {

// In a driver's view: a move is due that can wait. A failover, a forced move and a node's shutdown cannot.
inline constexpr char const* proof_wanted_key = "proof-wanted";
// A primary that can give the proof has this attribute until it has done so. It delays the move as `copy_unflushed_key` does.
inline constexpr char const* copy_unproven_key = "unproven";
// The copy is foreign only because of its history. Nothing shows that somebody has prepared it while its server was stopped.
inline constexpr char const* copy_untouched_key = "untouched";

}  // namespace clusterd
