// The search for a machine's backup jobs (docs/operate/recovery.md). A reply has no command line, which may hold a password.
#pragma once

#include "clusterd/wire/actions/call.hpp"

namespace clusterd::procedures {

// A job that reads one of the directories, or did so before that became a mount point.
struct BackupJob {
    std::string name;  // The cron file or the timer.
    std::string file;  // The script or the settings with the paths. It may be the same.
    std::string tool;
    std::string path;
    bool skips_mount = false;
};

struct FindBackups {
    static constexpr char const* name = "find_backups";
    struct Reply {
        std::vector<BackupJob> jobs = {};
        Texts watched = {};  // As for MachineChanges.
        std::uint32_t stamp = 0;
    };
    Texts mounts = {};  // The directories that are on a filesystem of a group, or will be.
    Texts copies = {};  // Those that are copied.
};

}  // namespace clusterd::procedures
