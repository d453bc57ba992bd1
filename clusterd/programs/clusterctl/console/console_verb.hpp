// `clusterctl console`: the web console, with the caller's rights.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "clusterd/wire/console_messages.hpp"

namespace clusterd::tool {

void add_console(Syntax const& app, Options const& options, Chosen& chosen);

// Sets up the permanent console on both nodes, or turns it off. A failure on one node does not hold up the other.
// If nobody could log in afterwards, it asks a user who can answer for an administrator.
int switch_permanent_console(Options const& options, bool on, ConsoleSetup const& wanted);

// The last question of an interactive setup. A failure is only a warning, because the pair runs by now.
void offer_permanent_console(Options const& options);

// Prints the problems and the plan of the configuration on standard input, as JSON. Unlike `check` and `plan apply`, it runs no
// agent and looks at no file, because the text may come from a user who must not run programs on this node.
int check_console_input(Options const& options);

}  // namespace clusterd::tool
