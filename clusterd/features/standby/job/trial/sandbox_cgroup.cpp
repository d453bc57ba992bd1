#include "clusterd/features/standby/job/trial/sandbox_cgroup.hpp"

#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/machine/service/processes.hpp"
#include "clusterd/platform/os/mount_table.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <unistd.h>

namespace clusterd::trial {
namespace {

std::string own_cgroup_directory() {
    std::string const own = machine::cgroup_of_process("self");
    auto const mounts = os::read_mount_table();
    if (!mounts) throw std::runtime_error(mounts.error());
    for (os::MountEntry const& mount : *mounts)
        if (!own.empty() && !own.starts_with("/..") && mount.type == "cgroup2" && lies_within(own, mount.root))
            return mount.mount_point + "/" + own.substr(mount.root.size());
    // A command that has entered a container from outside is in none of its cgroups.
    for (os::MountEntry const& mount : *mounts)
        if (mount.type == "cgroup2") return mount.mount_point;
    throw std::runtime_error("cgroup v2 is not mounted");
}

std::vector<std::filesystem::path> child_cgroups(std::string const& path) {
    std::vector<std::filesystem::path> children;
    std::error_code error, ignored;
    for (std::filesystem::directory_iterator it(path, error), end; !error && it != end; it.increment(error))
        if (it->is_directory(ignored)) children.push_back(it->path());
    return children;
}

void remove_cgroup_tree(std::string const& path) {
    for (auto const& child : child_cgroups(path)) remove_cgroup_tree(child);
    ::rmdir(path.c_str());
}

}  // namespace

SandboxCgroup::SandboxCgroup() : path_(own_cgroup_directory() + "/clusterd-trial-XXXXXX") {
    must(::mkdtemp(path_.data()) != nullptr && ::chmod(path_.c_str(), 0755) == 0, "create a cgroup");
}

SandboxCgroup::~SandboxCgroup() {
    remove_cgroup_tree(path_);
}

bool SandboxCgroup::uses_more_than(std::uint64_t bytes) const {
    constexpr std::uint64_t least_kib_of_process = 512;  // This also limits the number of processes.
    std::vector<pid_t> const processes = processes_in(path_);
    auto const exceeds = [&](char const* file, char const* own, char const* shared) {
        std::uint64_t kib = 0;
        for (pid_t const pid : processes) {
            std::string const text = text_of_file(fmt::format("/proc/{}/{}", pid, file));
            kib += std::max(least_kib_of_process, number_after(text, own) + number_after(text, shared));
        }
        return kib * 1024 > bytes;
    };
    // The first sum is cheap, but counts a shared page once for each process.
    return exceeds("status", "RssAnon:", "RssShmem:") && exceeds("smaps_rollup", "Pss_Anon:", "Pss_Shmem:");
}

void join_cgroup(std::string const& path) {
    put_file(path + "/cgroup.procs", "0");
}

std::vector<pid_t> processes_in(std::string const& path) {
    std::vector<pid_t> all;
    for (std::string const& process : machine::processes_in_cgroup_directory(path))
        if (pid_t const pid = std::stoi(process); pid > 0) all.push_back(pid);
    for (auto const& child : child_cgroups(path))
        for (pid_t const pid : processes_in(child)) all.push_back(pid);
    return all;
}

}  // namespace clusterd::trial
