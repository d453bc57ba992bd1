// The cgroup that holds all processes of a sandbox. It is below the caller's own, so that it ends with clusterd's unit.
#pragma once

#include <sys/types.h>
#include <cstdint>
#include <string>
#include <vector>

namespace clusterd::trial {

class SandboxCgroup {
public:
    SandboxCgroup();
    ~SandboxCgroup();
    SandboxCgroup(SandboxCgroup const&) = delete;
    SandboxCgroup& operator=(SandboxCgroup const&) = delete;

    std::string const& path() const { return path_; }
    // The kernel's memory controller is not available below a cgroup that has processes, as clusterd's does.
    bool uses_more_than(std::uint64_t bytes) const;

private:
    std::string path_;
};

// Creates the cgroup if it is missing.
void join_cgroup(std::string const& path);
// Includes the cgroups below it.
std::vector<pid_t> processes_in(std::string const& path);

}  // namespace clusterd::trial
