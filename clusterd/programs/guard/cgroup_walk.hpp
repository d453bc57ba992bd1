// Lists the cgroups and the processes directly in a cgroup.
#pragma once

#include "clusterd/programs/guard/util.hpp"

#include <dirent.h>

namespace clusterd::guard {

inline constexpr int max_depth = 8;  // Of the cgroups that a resource makes below its own.

inline Path join(char const* directory, char const* name) {
    Path path;
    path.add("%s/%s", directory, name);
    return path;
}

// `visit` gets the path of each child.
template <class Visit>
void for_each_child(char const* path, Visit visit) {  // NOLINT(misc-no-recursion): the callers stop at max_depth.
    DIR* const directory = opendir(path);
    if (directory == nullptr) return;
    while (dirent const* const entry = readdir(directory)) {
        if (entry->d_type != DT_DIR || entry->d_name[0] == '.') continue;
        Path const child = join(path, entry->d_name);
        if (!child.cut) visit(child.s);
    }
    closedir(directory);
}

// `visit` gets 0 for a process of another PID namespace.
template <class Visit>
void for_each_process(char const* path, Visit visit) {
    FILE* const file = std::fopen(join(path, "cgroup.procs").s, "re");
    if (file == nullptr) return;
    // NOLINTNEXTLINE(cert-err34-c): the kernel writes these numbers.
    for (int pid = 0; std::fscanf(file, "%d", &pid) == 1;) visit(pid);
    (void)std::fclose(file);
}

inline bool move_to_cgroup(int pid, char const* path) {
    Text<16> number;
    number.add("%d", pid);
    return pid > 0 && write_file(join(path, "cgroup.procs").s, number.s);
}

}  // namespace clusterd::guard
