// What the running services of this machine have open. All functions block, and need root.
#pragma once

#include "clusterd/adapters/applications/facts.hpp"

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

// By unit. The processes outside any service have the name "".
using Activities = std::map<std::string, Activity>;

// Adds one look at every process but this one. `processes` has only the newest look.
void look_at_processes(Activities& activities);

// The units that serve a connection of `client`, or listen on one of the Unix sockets at `paths`.
Names servers_of(Activities const& activities, Activity const& client, Names const& paths);

// The unit's properties, from `systemctl show`. Repeated ones are joined.
std::map<std::string, std::string> properties_of(std::string const& unit);

}  // namespace clusterd::applications
