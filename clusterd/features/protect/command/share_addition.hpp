// What `add share` does beyond adding a <file-share>: it protects the server, and lets the share flush its saves.
#pragma once

#include "clusterd/features/protect/command/new_directories.hpp"
#include "clusterd/programs/clusterctl/commands/apply.hpp"
#include "config/edit/edits.hpp"

namespace clusterd::tool {

struct ShareChoices {
    std::string storage;
    std::string writers;
    bool no_sync = false;
    bool no_protect = false;
};

// Completes `addition`, and sets `choices.yes` once the user has accepted a plan. It returns an exit code if the command has ended.
std::optional<int> prepare_share(Options const& options, editing::Addition& addition, ShareChoices const& share,
                                 ApplyChoices& choices, bool with_files, bool dry_run, protect::NewDirectories& directories);

}  // namespace clusterd::tool
