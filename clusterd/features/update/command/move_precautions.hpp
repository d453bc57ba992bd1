// Warnings before a move or a drill whose success is in doubt, or that would kill the administrator's own shell.
#pragma once

#include "clusterd/programs/clusterctl/client/daemon.hpp"

#include <string>
#include <vector>

namespace clusterd::tool {

// Prints a warning on stderr for each problem that these groups would meet on their standby. Returns whether there was one.
bool warn_about_move(Options const& options, std::vector<std::string> const& groups);

// Prints a warning of the daemon, unless the question before the move has shown it.
void print_doubt(std::string const& warning);

inline constexpr char const* force_help = "Go ahead even if a check shows that a service could not start afterwards";

// If stdin is a terminal and there are warnings, asks whether to move the group, and throws Stop unless the answer is yes.
// `node` is the destination; empty means the standby.
void confirm_risky_move(Options const& options, std::string const& group, std::string const& node);

// Asks if a unit of the group has a hold. True: the user wants the move, which then needs `force`.
bool confirm_move_of_held_group(Options const& options, std::string const& name);

}  // namespace clusterd::tool
