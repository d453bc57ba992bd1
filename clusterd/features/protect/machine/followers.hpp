// Finds the Unix accounts that would follow an application's group with an <accounts> for all ordinary ones. It blocks.
#pragma once

#include "clusterd/features/protect/machine/facts.hpp"

namespace clusterd::applications {

// `facts` has the owners of the application's files.
Followers find_followers(Facts const& facts, std::string const& ids);

// The other node gets the followers before the data is adopted, so that the data can map those whose IDs are taken there. Their
// memberships are left to the <accounts>.
void add_followers(std::vector<procedures::NeededAccount>& needed, Followers const& followers);

}  // namespace clusterd::applications
