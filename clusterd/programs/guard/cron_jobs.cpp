#include "clusterd/programs/guard/cron_jobs.hpp"

#include "clusterd/programs/guard/cgroup_walk.hpp"
#include "clusterd/programs/guard/freeze.hpp"
#include "clusterd/programs/guard/proctree.hpp"

#include <array>
#include <csignal>

namespace clusterd::guard {
namespace {

struct CronSearch {
    char const* unit;
    bool is_frozen;
    Text<160> variable = {};
    int found = 0;
};

Name group_of_cron_unit(char const* unit) {
    constexpr char prefix[] = "/clusterd-cron@";
    char const* const start = std::strstr(unit, prefix);
    Name group(start != nullptr ? start + sizeof prefix - 1 : "");
    if (char* const suffix = std::strrchr(group.s, '.')) *suffix = 0;
    return group;
}

bool is_in_unit(pid_t pid, char const* unit) {
    Text<32> file;
    file.add("/proc/%d/cgroup", pid);
    std::array<char, 4096> cgroups{};
    char const* const unified =
        read_file(file.s, cgroups.data(), cgroups.size()) > 0 ? std::strstr(cgroups.data(), "0::/") : nullptr;
    return unified != nullptr && std::strstr(unified, std::strrchr(unit, '/')) != nullptr;
}

bool is_cron_job(Running const& process, void* search) {
    return has_variable(process.pid, static_cast<CronSearch*>(search)->variable.s) == Has::yes;
}

void end_cron_process(Running const& process, void* context) {
    auto& search = *static_cast<CronSearch*>(context);
    if (search.is_frozen && is_in_unit(process.pid, search.unit)) return;
    ++search.found;
    if (!search.is_frozen || !move_to_cgroup(process.pid, search.unit)) signal_exactly(process, SIGKILL);
}

}  // namespace

Path cron_gate_of(char const* unit) {
    Path gate;
    if (Name const group = group_of_cron_unit(unit); !group.empty()) gate.add("/run/clusterd-cron/%s/open", group.s);
    return gate;
}

int end_cron_jobs_of(char const* unit) {
    Name const group = group_of_cron_unit(unit);
    if (group.empty()) return 0;
    unlink(cron_gate_of(unit).s);  // A job that has passed it already has the variable.
    CronSearch search{.unit = unit, .is_frozen = is_frozen_cgroup(unit)};
    search.variable.add("CLUSTERD_CRON=%s", group.s);
    for_each_in_families(is_cron_job, end_cron_process, &search);
    return search.found;
}

}  // namespace clusterd::guard
