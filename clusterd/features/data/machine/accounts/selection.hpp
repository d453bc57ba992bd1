// Decides which accounts root has selected. Pure.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/features/data/machine/accounts/tables.hpp"
#include "clusterd/features/data/model/messages/accounts.hpp"

namespace clusterd::accounts {

using procedures::AccountSelection;
using procedures::AccountSelections;
using procedures::Texts;
using Keys = std::set<Key>;

// No group is owned in the result.
AccountSelections selections_in(Spec const& spec);

// The accounts among `facts` that the selection covers. A user stays covered after leaving a selected group, because a record
// keeps the ended membership. A user's primary group is covered with the user.
Keys covered_by(AccountSelection const& selection, Record const& facts);

// The covered local accounts that are not privileged.
Keys eligible_among(Keys covered, Tables const& tables);

}  // namespace clusterd::accounts
