// The kinds of causes that the diagnosis treats alike. A cause's place in its enumeration decides only its rank.
#pragma once

#include "clusterd/core/model/cause.hpp"

namespace clusterd {

bool ranks_before(Cause cause, Cause other);

// Decisions do not reach the peer, or it could not act on them.
bool prevents_failover(Cause cause);
// The peer runs, but the links carry too little for a decision.
bool is_broken_link(Cause cause);
// The nodes have no working contact, for whatever reason.
bool is_lost_contact(Cause cause);
bool is_vote_fault(Cause cause);
bool may_withhold_permit(Cause cause);
// It is about a group or a resource that is not online.
bool is_start_problem(Cause cause);
// A database has no primary until a person chooses a copy.
bool needs_choice_of_copy(Cause cause);
// An operator ordered it, and may have forgotten it.
bool is_operators_order(Cause cause);
// Whoever overlooks it can cause two owners or lose data, so no screen folds it away.
bool concerns_safety(Cause cause);

}  // namespace clusterd
