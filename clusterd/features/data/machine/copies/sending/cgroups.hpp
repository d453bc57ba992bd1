// Finds the cgroups (version 2) that must be frozen for a moment. A cgroup is named by its directory.
#pragma once

#include <sys/types.h>
#include <set>
#include <string>
#include <vector>

namespace clusterd::copying {

using CgroupSet = std::set<std::string>;

class Cgroups {
public:
    Cgroups(std::string run_directory, std::vector<std::string> resources);

    // Those that the guard knows for the resources: its own, and those of units and containers.
    CgroupSet of_resources() const;
    // It leaves out the cgroups that also hold init or clusterd itself.
    CgroupSet of_processes(std::set<pid_t> const& processes) const;
    static std::set<pid_t> processes_in(CgroupSet const& cgroups);

private:
    std::string directory_of(std::string_view cgroup) const;
    std::string of_process(pid_t process) const;

    std::string run_directory_;
    std::vector<std::string> resources_;
    std::string mount_, mounted_root_;  // The mount point is empty on a machine without cgroup v2.
};

}  // namespace clusterd::copying
