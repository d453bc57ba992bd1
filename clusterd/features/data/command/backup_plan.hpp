// What a plan says about backups if it turns directories into mount points.
#pragma once

#include "clusterd/programs/clusterctl/procedures/terminal_pair.hpp"

namespace clusterd::tool {

struct MountedDirectories {
    procedures::Texts paths;
    bool are_copies = false;
    std::string place = {};            // Of a new mirror.
    procedures::Texts following = {};  // The jobs that will follow the group.
};

struct BackupPlan {
    std::string advice = {};
    procedures::Texts risks = {};
};

// It searches both nodes. `xml` is the active configuration.
BackupPlan plan_backups(TerminalPair& pair, MountedDirectories const& directories, std::string const& xml);
void show_backup_plan(TerminalPair& pair, MountedDirectories const& directories);

}  // namespace clusterd::tool
