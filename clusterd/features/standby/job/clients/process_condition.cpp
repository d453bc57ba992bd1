// Finds the processes of a service that are stopped, or have used up a limit. See service_condition.hpp.
#include "agents/text.hpp"
#include "clusterd/features/standby/job/clients/service_condition.hpp"
#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>

namespace clusterd::clients {
namespace {

using machine::text_of_file;
using trial::number_after;

constexpr std::size_t most_examined_processes = 64, most_noted_groups = 64;

// The last of the four IDs applies to files.
void note_user_of_process(machine::ProcessDescription const& process, Condition& condition) {
    ServiceUser user{process.user_ids.back(), process.group_ids};
    user.groups.resize(std::min(user.groups.size(), most_noted_groups));
    if (std::ranges::count(condition.users, user) == 0) condition.users.push_back(user);
}

void examine_process(machine::ProcessDescription const& process, Condition& condition) {
    if (process.user_ids.empty() || process.group_ids.empty()) return;
    note_user_of_process(process, condition);
    std::string const directory = "/proc/" + process.id;
    std::string const name = fmt::format("its process {} ({})", process.id, one_line(process.name));
    std::error_code error;
    // A user who has logged in may suspend a command.
    if (process.state.starts_with('T') &&
        !std::filesystem::read_symlink(directory + "/fd/0", error).string().starts_with("/dev/pts/"))
        condition.troubles.push_back(
            {"stopped", name + " has been stopped by a signal", "Continue it with 'kill -CONT " + process.id + "'."});
    std::uint64_t const limit = number_after(text_of_file(directory + "/limits"), "Max open files");
    if (limit > 0 && process.descriptor_slots >= limit && unit_files::entries_of_directory(directory + "/fd").size() >= limit)
        condition.troubles.push_back({"descriptors", fmt::format("{} has reached its limit of {} open files", name, limit),
                                      "Look for a leak with 'ls -l " + directory + "/fd', or raise the limit (LimitNOFILE=)."});
}

// An upgrade gives libraries new version numbers, but a module keeps its name.
void examine_modules(std::string const& process, Condition& condition) {
    auto const service = machine::describe_service({.processes = {process}}, {.mapped_files = true});
    for (std::string const& path : service.deleted_libraries) {
        if (!path.starts_with("/usr/lib")) continue;
        if (path.substr(path.rfind('/')).starts_with("/lib") || ::access(path.c_str(), F_OK) == 0) continue;
        condition.troubles.push_back({"module", "it has loaded " + one_line(path) + ", which no longer exists",
                                      "Install that file again, because the next start may fail without it."});
        return;
    }
}

}  // namespace

void examine_processes(Service& service, std::string const& cgroup) {
    Condition& condition = service.condition;
    auto const processes = machine::processes_in_cgroup_directory(cgroup, most_examined_processes);
    if (processes.empty()) return;
    auto const described = machine::describe_service({.processes = processes}, {.status = true});
    for (machine::ProcessDescription const& process : described.looks) examine_process(process, condition);
    examine_modules(processes.front(), condition);
    if (number_after(text_of_file(cgroup + "/cgroup.events"), "frozen") != 0)
        condition.troubles.push_back({"frozen", "its processes are frozen", "To continue them, use 'systemctl thaw'."});
    if (number_after(text_of_file(cgroup + "/pids.events"), "max") == 0) return;
    std::uint64_t const limit = number_after(text_of_file(cgroup + "/pids.max"), "");
    if (limit > 0 && number_after(text_of_file(cgroup + "/pids.current"), "") >= limit)
        condition.troubles.push_back({"tasks", fmt::format("it has reached its limit of {} processes and threads", limit),
                                      "Look for processes that hang, or raise the limit (TasksMax=)."});
}

}  // namespace clusterd::clients
