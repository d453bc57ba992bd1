// What the other node needs for an application, besides its files and data. It blocks.
#pragma once

#include "clusterd/features/protect/machine/facts.hpp"

namespace clusterd::applications {

// These packages, the accounts that own the paths or run the application, and its directories for logs and caches.
// Of the paths that are protected already, only the owners count.
procedures::PeerRequirements requirements_for(Facts const& facts, Names const& packages, Texts const& paths,
                                              Texts const& protected_paths = {});

}  // namespace clusterd::applications
