// Finds the Unix accounts that would follow an application's group with an <accounts> for all ordinary ones. It blocks.
#pragma once

#include "clusterd/adapters/applications/facts.hpp"

namespace clusterd::applications {

// `facts` has the owners of the application's files.
Followers find_followers(Facts const& facts, std::string const& ids);

}  // namespace clusterd::applications
