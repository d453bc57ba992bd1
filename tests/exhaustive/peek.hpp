// Reads Membership's private members, so that two states can be told apart: the small world prunes what it has seen.
//
// The core has no hook for tests; an explicit instantiation may name private members, which is all that is used here. A member that
// is renamed breaks the build; one that is added, and that decides anything, has to be added here and in small_world.cpp.
#pragma once

#include "clusterd/core/membership/membership.hpp"

namespace clusterd::exhaustive {

template <class Tag, auto Member>
struct Reveal {
    friend auto& peek(Tag, Membership const& m) { return m.*Member; }
};

#define CLUSTERD_PEEK(member)                             \
    struct Tag_##member {                                 \
        friend auto& peek(Tag_##member, Membership const&); \
    };                                                    \
    template struct Reveal<Tag_##member, &Membership::member>;

CLUSTERD_PEEK(role_)
CLUSTERD_PEEK(terms_)
CLUSTERD_PEEK(disk_)
CLUSTERD_PEEK(permit_end_)
CLUSTERD_PEEK(began_)
CLUSTERD_PEEK(started_)
CLUSTERD_PEEK(r_last_)
CLUSTERD_PEEK(last_grant_)
CLUSTERD_PEEK(newest_echoed_)
CLUSTERD_PEEK(joined_with_)
CLUSTERD_PEEK(offer_)
CLUSTERD_PEEK(stint_)
CLUSTERD_PEEK(off_in_)
CLUSTERD_PEEK(step_)
CLUSTERD_PEEK(flight_)
CLUSTERD_PEEK(read_id_)
CLUSTERD_PEEK(next_cycle_)
CLUSTERD_PEEK(next_read_)
CLUSTERD_PEEK(next_heartbeat_)
CLUSTERD_PEEK(heartbeat_owed_)
CLUSTERD_PEEK(peer_slot_)
CLUSTERD_PEEK(peer_slot_known_)
CLUSTERD_PEEK(peer_slot_seen_)
CLUSTERD_PEEK(baseline_known_)
CLUSTERD_PEEK(baseline_beat_)
CLUSTERD_PEEK(takeover_slot_seen_)
CLUSTERD_PEEK(forcing_)
CLUSTERD_PEEK(forced_)
CLUSTERD_PEEK(had_quorum_)
CLUSTERD_PEEK(yields_until_)
CLUSTERD_PEEK(looked_)

#undef CLUSTERD_PEEK
#define PEEK(membership, member) (peek(::clusterd::exhaustive::Tag_##member{}, membership))  // found by its argument

}  // namespace clusterd::exhaustive
