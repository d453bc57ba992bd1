// The answers that debconf has stored for packages. Some are secret, so they are never shown, logged or stored elsewhere.
#pragma once

#include "clusterd/features/protect/machine/facts.hpp"

namespace clusterd::applications {

// In the format of debconf-set-selections, without those that must not travel. It blocks, and is empty without debconf.
std::string answers_for_peer(Names const& packages);

}  // namespace clusterd::applications
