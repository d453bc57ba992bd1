// An operator's command given to the daemon: what happens is shown, and what became of it is the exit code.
#pragma once

#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/core/model/events.hpp"

namespace clusterd::tool {

// The user and the id are filled in. If the daemon reports that the command failed, that is printed and returned as an exit code.
int give(Options const& options, Command command);
// The same, except that every failure is thrown as Stop.
int give_or_stop(Options const& options, Command command);

struct CommandResult {
    std::string message, reason_code;
};

// The two halves of give_or_stop(). The first returns the command's id; the second prints progress and returns the last update.
std::string submit(Daemon& daemon, Options const& options, Command command);
CommandResult await_outcome(Daemon& daemon, Options const& options, std::string const& id);

// Both `move GROUP NODE` and `move GROUP --to NODE`.
void add_move_destination(Syntax const& verb, std::string& node);

}  // namespace clusterd::tool
