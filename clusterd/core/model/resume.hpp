// What the guard keeps for the worker, so that a worker that died can be followed by one of the same incarnation.
//
// Written into shared memory before the effects of the step it follows from (protocol.md, "The permit"): then a crash is the
// same as a freeze. Trivially copyable, at most 4 KiB; decisions come from the store, resources' states from guard and hosts.
#pragma once

#include "clusterd/core/model/heartbeat.hpp"

#include <cstddef>
#include <cstdint>
#include <type_traits>

namespace clusterd {

// The rights of a node whose third vote is a fence device or a gateway. membership/tiebreaker.hpp explains them.
struct TiebreakMemory {
    Term gave_up_in = 0;    // In this term, the node was about to give up its vote.
    std::uint8_t kind = 0;  // The TiebreakerSpec::Kind to which the rights apply.
    bool current = false, unbroken = false, peer_off = false, apart = false;
};

struct ResumeState {
    static constexpr std::uint32_t current_version = 3;
    std::uint32_t version = current_version;
    NodeIndex self = NodeIndex::a;
    Role role = Role::seeking;
    bool forced = false;           // alone by an operator's word: renews its permit from its own clock
    Incarnation incarnation = 0;
    Incarnation peer_incarnation = 0;
    Instant peer_sent;             // newest send time of that incarnation
    std::array<std::uint64_t, 4> unused{};  // kept something else in a version before this one
    Term highest = 0, joined_term = 0, granted_term = 0, alone_term = 0, was_in = 0;
    Instant permit_end, r_last, started;
    Instant last_grant;            // when the last fresh grant came
    Instant last_grant_sent;       // my send time it echoed
    std::uint64_t beat = 0;        // of my slot
    Slot peer_slot;
    Instant peer_slot_seen;
    Instant takeover_slot_seen;    // of the slot that step 2 saw; `forever` if none
    Term takeover_slot_term = 0;   // its alone-term
    DecisionId newest;
    // Of the decision last acted on. A version before this one left them out: 0, nothing is known.
    Term acted_in = 0;
    std::uint64_t entitled = 0;    // what it let be here, and by which configuration: Node::Impl::entitlement()
    Incarnation joined_with = 0;   // the peer's that it was joined with last, whoever is heard since; left out likewise
    TiebreakMemory tiebreak;       // An older version leaves it out, which gives no rights.
    std::uint64_t had_quorum = 0;  // 1: as the last node, it goes on without the disk. Left out likewise.
};
inline constexpr std::size_t least_resume_size = offsetof(ResumeState, acted_in);
static_assert(std::is_trivially_copyable_v<ResumeState> && sizeof(ResumeState) <= 4096);

}  // namespace clusterd
