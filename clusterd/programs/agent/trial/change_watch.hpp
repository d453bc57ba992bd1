// Finds the files whose change calls for another trial, and adds them to the worker's inotify instance. No process has to stay.
#pragma once

#include "clusterd/platform/os/unique_fd.hpp"

#include <sys/types.h>
#include <set>
#include <string>
#include <vector>

namespace clusterd::trial {

class ChangeWatch {
public:
    explicit ChangeWatch(int inotify_fd);

    // /etc, the units, the directories of programs and libraries, and the package database.
    void add_system_files();
    void add_tree(std::string const& path);
    // The paths that the small files of this tree name, such as a document root or a log.
    void add_paths_named_in(std::string const& tree);
    // Notices when the path, or a directory above it, is removed or gets other permissions.
    void add_named_path(std::string const& path);
    // The programs, libraries and modules that these processes have loaded.
    void add_code_of(std::vector<pid_t> const& processes);
    // Called in the sandbox. Without fanotify, only the files above are watched.
    void observe_reads(std::vector<std::string> const& overlays) const;
    // Called outside, while the sandbox exists.
    void add_files_that_were_read();

private:
    bool add(std::string const& path, unsigned events);
    void add_file(std::string const& path);

    int inotify_fd_;
    UniqueFd reads_;
    std::set<std::pair<std::string, unsigned>> added_;
};

}  // namespace clusterd::trial
