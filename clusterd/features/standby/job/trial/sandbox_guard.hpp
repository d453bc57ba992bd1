// Stands in for the guard in the sandbox, so that the real driver of <process> and the real health checks run there.
#pragma once

#include "clusterd/platform/guard/guard_events.hpp"

#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace clusterd::trial {

// Its threads wait for the programs, so it must exist until the process exits.
class SandboxGuard final : public GuardClient {
public:
    SandboxGuard();

    GuardEvents& events() { return events_; }
    // The last 16 KiB that the resource's main process has printed.
    static std::string output_of(std::string const& resource);

    Result<pid_t> spawn(SpawnRequest const& request) override;
    Result<Done> signal(std::string const& resource, std::string const& role, int number) override;
    Result<int> kill_all(std::string const& resource) override;
    Result<std::vector<ProcessInfo>> processes(std::string const& resource) override;
    Result<int> count(std::string const& resource) override;
    Result<Done> own_cgroup(std::string const& resource, std::string const& path, bool to_start) override;

private:
    void await_exit(ProcessInfo process);

    GuardEvents events_;
    std::mutex mutex_;
    std::map<pid_t, ProcessInfo> processes_;
    std::map<std::string, std::string> unit_cgroups_;
};

}  // namespace clusterd::trial
