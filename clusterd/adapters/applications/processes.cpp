#include "clusterd/adapters/applications/processes.hpp"

#include "clusterd/adapters/applications/places.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/unit_files.hpp"

#include <sys/stat.h>
#include <unistd.h>
#include <algorithm>

namespace clusterd::applications {
namespace {

using machine::words_between;

std::string unit_of_process(std::string const& folder) {
    for (std::string const& part : words_between(machine::text_of_file(folder + "/cgroup"), "/\n"))
        if (part.ends_with(".service")) return part;
    return {};
}

std::string target_of(std::string const& link) {
    std::error_code error;
    return std::filesystem::read_symlink(link, error);
}

void look_at_descriptors(std::string const& folder, Activity& activity) {
    for (auto const& entry : unit_files::entries_of_directory(folder + "/fd")) {
        std::string const target = target_of(entry);
        struct stat link {};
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

void look_at_process(std::string const& folder, Activity& activity) {
    Texts const status = words_between(machine::text_of_file(folder + "/status"), " \t\n");
    if (auto const ids = std::ranges::find(status, "Uid:"); status.end() - ids > 2)
        activity.users.insert(static_cast<std::uint32_t>(std::strtoul(ids[2].c_str(), nullptr, 10)));
    look_at_descriptors(folder, activity);
    look_at_mappings(folder, activity);
    activity.directories.insert({target_of(folder + "/cwd"), target_of(folder + "/root")});
    std::string command = machine::text_of_file(folder + "/cmdline");
    std::ranges::replace(command, '\0', ' ');
    activity.arguments.merge(paths_in(command));
}

std::vector<Texts> table_rows(std::string const& path) {
    std::vector<Texts> rows;
    std::ifstream table(path);
    for (std::string line; std::getline(table, line);) rows.push_back(words_between(line, " "));
    return rows;
}

// The inodes of the listening sockets to which the client has a connection within this machine.
Names tcp_servers_of(Activity const& client) {
    std::vector<Texts> rows = table_rows("/proc/net/tcp");
    std::ranges::move(table_rows("/proc/net/tcp6"), std::back_inserter(rows));
    std::erase_if(rows, [](Texts const& row) { return row.size() < 10 || row[1].find(':') == std::string::npos; });
    auto const host = [](std::string const& end) { return end.substr(0, end.find(':')); };
    auto const port = [](std::string const& end) { return end.substr(end.find(':') + 1); };
    Names ports, inodes;
    for (Texts const& row : rows)
        if (client.sockets.contains(row[9]) && (host(row[1]) == host(row[2]) || host(row[2]).ends_with("007F")))
            ports.insert(port(row[2]));
    for (Texts const& row : rows)
        if (row[3] == "0A" && ports.contains(port(row[1]))) inodes.insert(row[9]);
    return inodes;
}

// A line of ss is "u_str STATE QUEUE QUEUE PATH INODE * PEER". Only the server's end has a path.
Names unix_servers_of(Activity const& client, Names const& paths) {
    Names inodes;
    for (std::string const& line : words_between(machine::output_of({"ss", "-Hxan"}).value_or(""), "\n")) {
        Texts const row = words_between(line, " ");
        if (row.size() != 8 || row[4] == "*") continue;
        std::string const path = row[4].starts_with("/var/run/") ? row[4].substr(4) : row[4];
        if (client.sockets.contains(row[7]) || paths.contains(path)) inodes.insert(row[5]);
    }
    return inodes;
}

}  // namespace

void look_at_processes(Activities& activities) {
    for (auto& [unit, activity] : activities) activity.processes.clear();
    for (auto const& folder : unit_files::entries_of_directory("/proc")) {
        std::string const id = folder.filename();
        if (id.find_first_not_of("0123456789") != std::string::npos || id == std::to_string(::getpid())) continue;
        Activity& activity = activities[unit_of_process(folder)];
        activity.processes.push_back(id);
        look_at_process(folder, activity);
    }
}

Names servers_of(Activities const& activities, Activity const& client, Names const& paths) {
    Names inodes = tcp_servers_of(client);
    inodes.merge(unix_servers_of(client, paths));
    Names units;
    for (auto const& [unit, activity] : activities)
        for (std::string const& inode : inodes)
            if (!unit.empty() && activity.sockets.contains(inode)) units.insert(unit);
    return units;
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
