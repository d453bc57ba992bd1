#include "clusterd/platform/machine/service/processes.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/server_unit.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>

namespace clusterd::machine {
namespace {

constexpr std::string_view deleted_mark = " (deleted)";

std::string target_of_process_link(std::string const& link) {
    std::error_code error;
    return std::filesystem::read_symlink(link, error);
}

std::vector<std::string> words_in_process_file(std::string const& path) {
    return words_between(text_of_file(path), std::string_view("\0", 1));
}

void look_at_descriptors(std::string const& folder, ServiceParts const& parts, ServiceDescription& service) {
    std::error_code error;
    std::size_t count = 0;
    for (std::filesystem::directory_iterator it(folder + "/fd", error), end;
         !error && it != end && count++ < parts.most_descriptors; it.increment(error)) {
        std::string const target = target_of_process_link(it->path());
        if (parts.sockets && target.starts_with("socket:["))
            service.sockets.insert(static_cast<std::uint32_t>(std::strtoul(&target[8], nullptr, 10)));
        if (!parts.open_files || !target.starts_with('/') || target.ends_with(deleted_mark)) continue;
        if (struct stat link{}; ::lstat(it->path().c_str(), &link) == 0)
            ((link.st_mode & S_IWUSR) != 0 ? service.written : service.read).insert(target);
    }
}

// A file server takes a person's ID for that person's requests, and keeps root's as its saved ID. It still runs as root.
std::uint32_t account_of_process(ProcessDescription const& process) {
    auto const user = static_cast<std::uint32_t>(std::strtoul(process.user_ids[1].c_str(), nullptr, 10));
    return process.user_ids[2] == "0" && user >= 1000 ? 0 : user;
}

}  // namespace

std::vector<std::string> all_processes() {
    std::vector<std::string> processes;
    for (auto const& folder : unit_files::entries_of_directory("/proc"))
        if (std::string id = folder.filename(); id.find_first_not_of("0123456789") == std::string::npos)
            processes.push_back(std::move(id));
    return processes;
}

// On a machine with the older hierarchies, systemd keeps its tree under one or both of the other names.
std::vector<std::string> processes_in_cgroup(std::string const& cgroup, std::size_t most) {
    for (char const* const root : {"/sys/fs/cgroup", "/sys/fs/cgroup/systemd", "/sys/fs/cgroup/unified"})
        if (!cgroup.empty() && ::access((root + cgroup + "/cgroup.procs").c_str(), F_OK) == 0)
            return processes_in_cgroup_directory(root + cgroup, most);
    return {};
}

std::vector<std::string> processes_in_cgroup_directory(std::string const& directory, std::size_t most) {
    std::vector<std::string> processes;
    std::ifstream list(directory + "/cgroup.procs");
    for (std::string process; processes.size() < most && list >> process;) processes.push_back(process);
    return processes;
}

std::string cgroup_of_process(std::string const& process) {
    for (std::string const& line : words_between(text_of_file("/proc/" + process + "/cgroup"), "\n"))
        if (line.starts_with("0::")) return line.substr(3);
    return {};
}

std::string unit_of_process(std::string const& process) {
    return unit_in_cgroups(text_of_file("/proc/" + process + "/cgroup"));
}

std::string process_unit(std::string const& resource) {
    return "res-" + resource;
}

void look_at_process(std::string const& process, ServiceParts const& parts, ServiceDescription& service) {
    std::string const folder = "/proc/" + process;
    ProcessDescription look = parse_process_status(parts.status ? text_of_file(folder + "/status") : "");
    look.id = process;
    if (look.user_ids.size() > 2) service.users.insert(account_of_process(look));
    if (parts.open_files || parts.sockets) look_at_descriptors(folder, parts, service);
    if (parts.mapped_files) {
        std::ifstream maps(folder + "/maps");
        for (std::string line; std::getline(maps, line);) add_mapping(line, service);
    }
    if (parts.invocation) {
        look.arguments = words_in_process_file(folder + "/cmdline");
        look.directory = target_of_process_link(folder + "/cwd");
        look.root = target_of_process_link(folder + "/root");
    }
    if (parts.environment) look.environment = words_in_process_file(folder + "/environ");
    service.looks.push_back(std::move(look));
}

std::string unit_in_cgroups(std::string_view text) {
    auto const parts = words_between(text, "/\n");
    auto const unit = std::ranges::find_if(parts, [](std::string const& part) { return part.ends_with(".service"); });
    if (unit == parts.end()) return {};
    if (std::string const database = os::resource_of_server_unit(*unit); !database.empty()) return process_unit(database);
    // Without a unit, a replicated database's server has a cgroup with another prefix.
    auto const resource = std::find_if(unit, parts.end(), [](std::string const& part) {
        return part.starts_with(process_unit("")) || part.starts_with("server-");
    });
    return *unit == "clusterd.service" && resource != parts.end() ? process_unit(resource->substr(resource->find('-') + 1)) : *unit;
}

// A process chooses its own name, so a label counts only at the start of a line.
ProcessDescription parse_process_status(std::string_view text) {
    ProcessDescription process;
    while (!text.empty()) {
        std::string_view const line = pop_line(text);
        std::string_view const label = line.substr(0, line.find(':'));
        std::string_view const value = trim(line.substr(std::min(label.size() + 1, line.size())));
        if (label == "Name") process.name = value;
        if (label == "State") process.state = value;
        if (label == "Uid") process.user_ids = words_between(value, "\t");
        if (label == "Gid") process.group_ids = {std::string(value.substr(value.rfind('\t') + 1))};
        if (label == "Groups") std::ranges::move(words_between(value, " "), std::back_inserter(process.group_ids));
        if (label == "FDSize") process.descriptor_slots = std::strtoull(std::string(value).c_str(), nullptr, 10);
    }
    return process;
}

// A line is "ADDRESSES rwxs OFFSET DEVICE INODE PATH". A library may have been replaced by an upgrade.
void add_mapping(std::string_view line, ServiceDescription& service) {
    std::size_t const slash = line.find('/');
    std::string_view const rights = line.substr(line.find(' ') + 1, 4);
    if (slash == std::string_view::npos || rights.size() < 4) return;
    std::string const path(line.substr(slash, line.find(deleted_mark) - slash));
    if (rights[2] == 'x') service.programs.insert(path);
    if (rights[1] == 'w' && rights[3] == 's') service.written.insert(path);
    if (line.ends_with(deleted_mark) && path.ends_with(".so") && std::ranges::count(service.deleted_libraries, path) == 0)
        service.deleted_libraries.push_back(path);
}

}  // namespace clusterd::machine
