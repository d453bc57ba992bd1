// Finds the processes of a service that are stopped, or have used up a limit. See service_condition.hpp.
#include "agents/text.hpp"
#include "clusterd/features/standby/job/clients/service_condition.hpp"
#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>

namespace clusterd::clients {
namespace {

using trial::file_text;
using trial::number_after;

constexpr std::size_t most_examined_processes = 64;

std::string status_field(std::string const& status, std::string const& label) {
    std::size_t const place = status.find(label + ":\t");
    if (place == std::string::npos) return {};
    std::string_view rest = std::string_view(status).substr(place + label.size() + 2);
    return one_line(pop_line(rest));
}

// The last of the four IDs applies to files.
void note_user_of_process(std::string const& status, Condition& condition) {
    auto const users = machine::words_between(status_field(status, "Uid"), " ");
    auto const groups = machine::words_between(status_field(status, "Gid"), " ");
    if (users.empty() || groups.empty()) return;
    ServiceUser const user{users.back(), machine::words_between(groups.back() + " " + status_field(status, "Groups"), " ")};
    if (std::ranges::count(condition.users, user) == 0) condition.users.push_back(user);
}

void examine_process(std::string const& process, Condition& condition) {
    std::string const directory = "/proc/" + process;
    std::string const status = file_text(directory + "/status");
    if (status.empty()) return;
    note_user_of_process(status, condition);
    std::string const name = fmt::format("its process {} ({})", process, status_field(status, "Name"));
    std::error_code error;
    // A user who has logged in may suspend a command.
    if (status_field(status, "State").starts_with('T') &&
        !std::filesystem::read_symlink(directory + "/fd/0", error).string().starts_with("/dev/pts/"))
        condition.troubles.push_back(
            {"stopped", name + " has been stopped by a signal", "Continue it with 'kill -CONT " + process + "'."});
    std::uint64_t const limit = number_after(file_text(directory + "/limits"), "Max open files");
    if (limit > 0 && number_after(status, "FDSize:") >= limit &&
        unit_files::entries_of_directory(directory + "/fd").size() >= limit)
        condition.troubles.push_back({"descriptors", fmt::format("{} has reached its limit of {} open files", name, limit),
                                      "Look for a leak with 'ls -l " + directory + "/fd', or raise the limit (LimitNOFILE=)."});
}

// An upgrade gives libraries new version numbers, but a module keeps its name.
void examine_modules(std::string const& process, Condition& condition) {
    constexpr std::string_view deleted = " (deleted)";
    std::string const maps = file_text("/proc/" + process + "/maps");
    for (std::string_view line : split_lines(maps)) {
        if (!line.ends_with(".so (deleted)") || line.find(" /usr/lib") == std::string_view::npos) continue;
        line.remove_suffix(deleted.size());
        std::string const path(line.substr(line.find('/')));
        if (path.substr(path.rfind('/')).starts_with("/lib") || ::access(path.c_str(), F_OK) == 0) continue;
        condition.troubles.push_back({"module", "it has loaded " + one_line(path) + ", which no longer exists",
                                      "Install that file again, because the next start may fail without it."});
        return;
    }
}

}  // namespace

void examine_processes(Service& service, std::string const& cgroup) {
    Condition& condition = service.condition;
    auto processes = machine::words_between(file_text(cgroup + "/cgroup.procs"), "\n");
    if (processes.empty()) return;
    processes.resize(std::min(processes.size(), most_examined_processes));
    for (std::string const& process : processes) examine_process(process, condition);
    examine_modules(processes.front(), condition);
    if (number_after(file_text(cgroup + "/cgroup.events"), "frozen") != 0)
        condition.troubles.push_back({"frozen", "its processes are frozen", "To continue them, use 'systemctl thaw'."});
    if (number_after(file_text(cgroup + "/pids.events"), "max") == 0) return;
    std::uint64_t const limit = number_after(file_text(cgroup + "/pids.max"), "");
    if (limit > 0 && number_after(file_text(cgroup + "/pids.current"), "") >= limit)
        condition.troubles.push_back({"tasks", fmt::format("it has reached its limit of {} processes and threads", limit),
                                      "Look for processes that hang, or raise the limit (TasksMax=)."});
}

}  // namespace clusterd::clients
