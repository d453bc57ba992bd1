// What the running services of this machine have open. All functions block, and need root.
#pragma once

#include "clusterd/features/protect/machine/facts.hpp"

namespace clusterd::applications {

struct Activity {
    Texts processes = {};
    std::set<std::uint32_t> users = {};
    Names programs = {};  // Executables and libraries.
    Names read = {}, written = {};
    Names directories = {};  // The working and root directories.
    Names arguments = {};    // The paths in the command lines.
    Names sockets = {};      // Their inode numbers.
};

// A file that the processes write in the directory, or an empty text. The machine's own files there do not count.
std::string file_written_in(Activity const& activity, std::string const& directory);

// By unit. The processes outside any service have the name "", and those of a <process> have that of process_unit().
using Activities = std::map<std::string, Activity>;

// Adds one look at every process but this one. `processes` has only the newest look.
void look_at_processes(Activities& activities);

std::string process_unit(std::string const& resource);

// `process` is an id, as /proc spells it.
std::string unit_of_process(std::string const& process);

// The files that the process has open for writing.
Names files_written_by(std::string const& process);

// The machine's sockets at one moment.
class SocketTables {
public:
    SocketTables();

    // The units that serve a connection of `client`, or listen on one of the Unix sockets at `paths` or on one of the TCP ports.
    Names servers_of(Activities const& activities, Activity const& client, Names const& paths, std::set<int> const& ports) const;
    // The TCP ports on which the processes listen.
    std::set<int> tcp_ports_of(Activity const& server) const;
    // The UDP ports on which the processes receive at the wildcard address, except those that the kernel hands to clients.
    std::set<int> udp_ports_of(Activity const& server) const;

private:
    std::vector<Texts> tcp_, udp_, unix_;
};

// The unit's properties, from `systemctl show`. Repeated ones are joined.
std::map<std::string, std::string> properties_of(std::string const& unit);

}  // namespace clusterd::applications
