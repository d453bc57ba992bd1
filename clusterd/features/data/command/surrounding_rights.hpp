// Lets new <data> and <files> keep what protects them from outside: their parents' rights, and their mount's restrictions.
// Failures are thrown as Stop.
#pragma once

#include "clusterd/features/data/model/messages/access.hpp"
#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"

namespace clusterd::tool {

// The attribute `options` for a <data> at this path of the node, or empty.
std::string mount_options_at(DaemonPair const& pair, std::string const& node, std::string const& path);

// Gives the parents on `standby` the rights that they have on the other node, or refuses. Returns sentences for the user.
procedures::Texts match_parents(DaemonPair const& pair, std::string const& standby, procedures::AccessOrder const& order);

}  // namespace clusterd::tool
