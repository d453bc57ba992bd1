// A share or a printer is added to a server that moves with its group. This protects that server first.
#pragma once

#include "clusterd/features/protect/command/new_directories.hpp"
#include "clusterd/features/protect/command/request.hpp"
#include "clusterd/programs/clusterctl/commands/apply.hpp"

#include <sys/types.h>

namespace clusterd::tool::protect {

struct ServerNeed {
    Texts units = {};          // The server has one of these names.
    std::string package = {};  // For the message if it is not installed.
    ProtectOptions requested =
        {};  // The group, the address, the storage, `yes` and `dry_run`. Missing directories in `with` are created.
    bool may_run_on_both = false;       // If it cannot be protected, but runs on the other node too, there is only a warning.
    std::optional<gid_t> writers = {};  // The Unix group that gets the directories that are created.
};

struct ProtectedServer {
    std::string group = {};  // It is empty if the server stays outside the cluster.
    bool has_shown_plan = false;
    bool was_agreed = false;  // The user has accepted that plan.
};

// Whether this program can run `protect` here.
bool can_protect_here(Options const& options);

// It does nothing if the cluster has the server and the directories already. It makes no test move, and throws Stop.
ProtectedServer protect_server_for(Options const& options, ServerNeed need, NewDirectories& directories);

}  // namespace clusterd::tool::protect
