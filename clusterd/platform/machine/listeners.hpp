// The TCP ports on which the processes of a unit listen.
#pragma once

#include "clusterd/wire/adopted_server.hpp"

namespace clusterd::machine {

// Process ids, as /proc spells them.
std::vector<std::string> processes_in_cgroup(std::string const& cgroup);
std::vector<UnitListener> listeners_of(std::vector<std::string> const& processes);

}  // namespace clusterd::machine
