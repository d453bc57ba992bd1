#include "clusterd/features/data/machine/copies/sending/cgroups.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/os/container_cgroups.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "clusterd/platform/os/server_unit.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::copying {
namespace {

// The rest of the file's first line that starts with `prefix`.
std::string line_after(std::string const& path, std::string_view prefix) {
    auto const text = os::read_file(path, 1U << 20U);
    for (std::string_view rest = text ? std::string_view(*text) : ""; !rest.empty();)
        if (std::string_view const line = pop_line(rest); line.starts_with(prefix)) return std::string(line.substr(prefix.size()));
    return {};
}

void add_processes(std::filesystem::path const& cgroup, std::set<pid_t>& processes) {
    for (std::string const& process : machine::processes_in_cgroup_directory(cgroup)) processes.insert(std::stoi(process));
    std::error_code error;
    for (std::filesystem::directory_iterator each(cgroup, error), end; !error && each != end; each.increment(error))
        if (std::error_code gone; each->is_directory(gone)) add_processes(each->path(), processes);
}

}  // namespace

Cgroups::Cgroups(std::string run_directory, std::vector<std::string> resources)
    : run_directory_(std::move(run_directory)), resources_(std::move(resources)) {
    auto const mounts = os::read_mount_table();
    if (!mounts) return;
    auto const found = std::ranges::find(*mounts, "cgroup2", &os::MountEntry::type);
    if (found == mounts->end()) return;
    mount_ = found->mount_point;
    mounted_root_ = trim_end(found->root, "/");
}

std::string Cgroups::directory_of(std::string_view cgroup) const {
    if (mount_.empty() || !cgroup.starts_with(mounted_root_ + "/") || cgroup.starts_with("/..")) return {};
    return mount_ + std::string(trim_end(cgroup.substr(mounted_root_.size()), "/"));
}

std::string Cgroups::of_process(pid_t process) const {
    return directory_of(machine::cgroup_of_process(std::to_string(process)));
}

CgroupSet Cgroups::of_resources() const {
    std::string const guard = line_after(run_directory_ + "/guard.cgroup", "");
    CgroupSet found;
    std::set<std::string> objects;
    for (std::string const& resource : resources_) {
        std::string const record = fmt::format("{}/owned/res-{}", run_directory_, resource);
        found.insert(fmt::format("{}/res-{}", guard, resource));
        if (std::string const unit = line_after(record, "cgroup "); unit.find(os::server_unit_prefix) == std::string::npos)
            found.insert(directory_of(unit));
        if (std::string const object = line_after(record, "object "); !object.empty())
            objects.insert(object.substr(object.rfind(' ') + 1));
    }
    if (!objects.empty())
        for (auto const& [container, cgroup] : os::container_cgroups())
            if (objects.contains(container)) found.insert(cgroup);
    std::erase_if(found, [](std::string const& cgroup) { return ::access((cgroup + "/cgroup.freeze").c_str(), W_OK) != 0; });
    return found;
}

CgroupSet Cgroups::of_processes(std::set<pid_t> const& processes) const {
    CgroupSet found;
    for (pid_t const process : processes) found.insert(of_process(process));
    for (pid_t const spared : {1, ::getpid()}) {
        std::string const own = of_process(spared) + "/";
        std::erase_if(found, [&own](std::string const& cgroup) { return cgroup.empty() || own.starts_with(cgroup + "/"); });
    }
    return found;
}

std::set<pid_t> Cgroups::processes_in(CgroupSet const& cgroups) {
    std::set<pid_t> processes;
    for (std::string const& cgroup : cgroups) add_processes(cgroup, processes);
    return processes;
}

}  // namespace clusterd::copying
