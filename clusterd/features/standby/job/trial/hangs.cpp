#include "clusterd/features/standby/job/trial/hangs.hpp"

#include "agents/text.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/standby/job/trial/sandbox_cgroup.hpp"
#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace clusterd::trial {
namespace {

std::vector<pid_t> processes_of_unit(std::string const& cgroup) {
    return cgroup.empty() ? std::vector<pid_t>() : processes_in("/sys/fs/cgroup" + cgroup);
}

}  // namespace

std::string password_question() {
    constexpr std::string_view key = "Message=";
    for (std::filesystem::path const& path : unit_files::entries_of_directory("/run/systemd/ask-password")) {
        std::string const text = path.filename().string().starts_with("ask.") ? text_of_file(path) : "";
        for (std::string_view const line : split_lines(text))
            if (line.starts_with(key)) return one_line(trim_end(line.substr(key.size()), ": "), 120);
    }
    return {};
}

bool is_working(std::string const& cgroup) {
    for (pid_t const pid : processes_of_unit(cgroup))
        for (std::filesystem::path const& thread : unit_files::entries_of_directory(fmt::format("/proc/{}/task", pid))) {
            std::string const status = text_of_file(thread / "status");
            if (status.find("State:\tR") != std::string::npos || status.find("State:\tD") != std::string::npos) return true;
        }
    return false;
}

std::string programs_in(std::string const& cgroup) {
    constexpr std::size_t most_names = 3;
    std::vector<pid_t> processes = processes_of_unit(cgroup);
    std::ranges::sort(processes, std::greater());
    std::set<std::string> names;
    for (pid_t const pid : processes)
        if (names.size() < most_names) names.insert(one_line(trim(text_of_file(fmt::format("/proc/{}/comm", pid)))));
    return listed(names);
}

}  // namespace clusterd::trial
