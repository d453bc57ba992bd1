#include "clusterd/features/protect/machine/processes.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/file_sets.hpp"
#include "config/resource_types/data_bystanders.hpp"

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>

namespace clusterd::applications {
namespace {

using machine::words_between;

std::string target_of(std::string const& link) {
    std::error_code error;
    return std::filesystem::read_symlink(link, error);
}

void look_at_descriptors(std::string const& folder, Activity& activity) {
    for (auto const& entry : unit_files::entries_of_directory(folder + "/fd")) {
        std::string const target = target_of(entry);
        struct stat link{};
        if (target.starts_with("socket:[")) activity.sockets.insert(target.substr(8, target.size() - 9));
        if (!target.starts_with('/') || target.ends_with(" (deleted)") || ::lstat(entry.c_str(), &link) != 0) continue;
        ((link.st_mode & S_IWUSR) != 0 ? activity.written : activity.read).insert(target);
    }
}

// A line is "ADDRESSES rwxs OFFSET DEVICE INODE PATH". A library may have been replaced by an upgrade.
void look_at_mappings(std::string const& folder, Activity& activity) {
    std::ifstream maps(folder + "/maps");
    for (std::string line; std::getline(maps, line);) {
        std::size_t const slash = line.find('/');
        if (slash == std::string::npos) continue;
        std::string const rights = line.substr(line.find(' ') + 1, 4);
        std::string const path = line.substr(slash, line.find(" (deleted)") - slash);
        if (rights[2] == 'x') activity.programs.insert(path);
        if (rights[1] == 'w' && rights[3] == 's') activity.written.insert(path);
    }
}

// A file server takes a person's ID for that person's requests, and keeps root's as its saved ID. It still runs as root.
std::uint32_t account_of_process(std::string const& effective, std::string const& saved) {
    auto const user = static_cast<std::uint32_t>(std::strtoul(effective.c_str(), nullptr, 10));
    return saved == "0" && user >= 1000 ? 0 : user;
}

void look_at_process(std::string const& folder, Activity& activity) {
    Texts const status = words_between(machine::text_of_file(folder + "/status"), " \t\n");
    if (auto const ids = std::ranges::find(status, "Uid:"); status.end() - ids > 3)
        activity.users.insert(account_of_process(ids[2], ids[3]));
    look_at_descriptors(folder, activity);
    look_at_mappings(folder, activity);
    activity.directories.insert({target_of(folder + "/cwd"), target_of(folder + "/root")});
    std::string command = machine::text_of_file(folder + "/cmdline");
    std::ranges::replace(command, '\0', ' ');
    activity.arguments.merge(paths_in(command));
}

// A row is "NUMBER LOCAL:PORT REMOTE:PORT STATE ...", in hexadecimal, and its tenth word is the inode.
std::vector<Texts> socket_rows(std::string const& protocol) {
    std::vector<Texts> rows;
    for (char const* const version : {"", "6"}) {
        std::ifstream table("/proc/net/" + protocol + version);
        for (std::string line; std::getline(table, line);)
            if (Texts row = words_between(line, " "); row.size() >= 10 && row[1].find(':') != std::string::npos)
                rows.push_back(std::move(row));
    }
    return rows;
}

std::string host_of_end(std::string const& end) {
    return end.substr(0, end.find(':'));
}

int port_of_end(std::string const& end) {
    return static_cast<int>(std::strtol(end.c_str() + end.find(':') + 1, nullptr, 16));
}

}  // namespace

std::string process_unit(std::string const& resource) {
    return "res-" + resource;
}

std::string unit_of_process(std::string const& process) {
    Texts const parts = words_between(machine::text_of_file("/proc/" + process + "/cgroup"), "/\n");
    auto const unit = std::ranges::find_if(parts, [](std::string const& part) { return part.ends_with(".service"); });
    if (unit == parts.end()) return {};
    auto const resource =
        std::find_if(unit, parts.end(), [](std::string const& part) { return part.starts_with(process_unit("")); });
    return *unit == "clusterd.service" && resource != parts.end() ? *resource : *unit;
}

Names files_written_by(std::string const& process) {
    Activity activity;
    look_at_descriptors("/proc/" + process, activity);
    return std::move(activity.written);
}

std::string file_written_in(Activity const& activity, std::string const& directory) {
    auto const file = std::ranges::find_if(activity.written, [&directory](std::string const& each) {
        return lies_within(each, directory) && !is_bystanders_file(each);
    });
    return file == activity.written.end() ? "" : *file;
}

void look_at_processes(Activities& activities) {
    for (auto& [unit, activity] : activities) activity.processes.clear();
    for (auto const& folder : unit_files::entries_of_directory("/proc")) {
        std::string const id = folder.filename();
        if (id.find_first_not_of("0123456789") != std::string::npos || id == std::to_string(::getpid())) continue;
        Activity& activity = activities[unit_of_process(id)];
        activity.processes.push_back(id);
        look_at_process(folder, activity);
    }
}

// A line of ss is "u_str STATE QUEUE QUEUE PATH INODE * PEER". Only the server's end has a path.
SocketTables::SocketTables() : tcp_(socket_rows("tcp")), udp_(socket_rows("udp")) {
    for (std::string const& line : words_between(machine::output_of({"ss", "-Hxan"}).value_or(""), "\n"))
        if (Texts row = words_between(line, " "); row.size() == 8 && row[4] != "*") unix_.push_back(std::move(row));
}

Names SocketTables::servers_of(Activities const& activities, Activity const& client, Names const& paths,
                               std::set<int> const& ports) const {
    std::set<int> used = ports;
    for (Texts const& row : tcp_)
        if (client.sockets.contains(row[9]) &&
            (host_of_end(row[1]) == host_of_end(row[2]) || host_of_end(row[2]).ends_with("007F")))
            used.insert(port_of_end(row[2]));
    Names inodes, units;
    for (Texts const& row : tcp_)
        if (row[3] == "0A" && used.contains(port_of_end(row[1]))) inodes.insert(row[9]);
    for (Texts const& row : unix_)
        if (client.sockets.contains(row[7]) || paths.contains(row[4].starts_with("/var/run/") ? row[4].substr(4) : row[4]))
            inodes.insert(row[5]);
    for (auto const& [unit, activity] : activities)
        for (std::string const& inode : inodes)
            if (!unit.empty() && activity.sockets.contains(inode)) units.insert(unit);
    return units;
}

std::set<int> SocketTables::tcp_ports_of(Activity const& server) const {
    std::set<int> ports;
    for (Texts const& row : tcp_)
        if (row[3] == "0A" && server.sockets.contains(row[9])) ports.insert(port_of_end(row[1]));
    return ports;
}

std::set<int> SocketTables::udp_ports_of(Activity const& server) const {
    long const first_for_clients =
        std::strtol(machine::text_of_file("/proc/sys/net/ipv4/ip_local_port_range").c_str(), nullptr, 10);
    std::set<int> ports;
    for (Texts const& row : udp_)
        if (server.sockets.contains(row[9]) && host_of_end(row[1]).find_first_not_of('0') == std::string::npos &&
            port_of_end(row[2]) == 0 && port_of_end(row[1]) < first_for_clients)
            ports.insert(port_of_end(row[1]));
    return ports;
}

std::map<std::string, std::string> properties_of(std::string const& unit) {
    auto const shown = machine::output_of({"systemctl", "show", "--", unit});
    if (!shown) throw procedures::Stop{procedures::exit_failed, "systemd does not describe " + unit + ". Check the unit's name"};
    std::map<std::string, std::string> properties;
    for (std::string const& line : words_between(*shown, "\n")) {
        std::string& value = properties[line.substr(0, line.find('='))];
        value += (value.empty() ? "" : " ") + line.substr(line.find('=') + 1);
    }
    return properties;
}

}  // namespace clusterd::applications
