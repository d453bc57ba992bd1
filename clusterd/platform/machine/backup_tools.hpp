// What the usual backup tools would read, according to their arguments and settings. It has no side effects of its own.
#pragma once

#include "clusterd/platform/machine/script_commands.hpp"

namespace clusterd::backups {

struct BackupRun {
    std::string tool, file;
    Words roots = {}, excluded = {};
    bool stays_on_filesystem = false;
};

// A director schedules its backups itself. A script with its name, bacula-dir or bareos-dir, stands for them.
inline constexpr char bacula_settings[] = "/etc/bacula/bacula-dir.conf";
inline constexpr char bareos_file_sets[] = "/etc/bareos/bareos-dir.d/fileset/*.conf";

// The texts of the files that match a pattern, by path.
using ReadFiles = std::function<std::map<std::string, std::string>(std::string const& pattern)>;

// It follows the scripts and settings that the script of `file` names, up to 200 of them.
std::vector<BackupRun> backups_in(std::string const& file, std::string_view script, ReadFiles const& read);

}  // namespace clusterd::backups
