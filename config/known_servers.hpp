// The common servers: where each keeps its configuration, how that is tested, and whether a trial start is safe.
#pragma once

#include <string_view>
#include <vector>

namespace clusterd {

struct KnownServer {
    std::string_view name;
    std::vector<std::string_view> units;  // Without ".service".
    std::vector<std::string_view> paths;  // Files and directories. A machine may have only some of them.
    // A command line for the default configuration, with words separated by spaces. It starts nothing, and fails if the
    // configuration is invalid. It is empty if the server has no such command.
    std::string_view test = {};
    // The option with which both the server and its test read another configuration file.
    std::string_view file_option = {};
    std::vector<std::string_view> local = {};  // Patterns for the files below the first path that belong to one machine.
    bool safe_for_trial = false;
    bool reload_closes_connections = false;  // A reload ends keep-alive connections between two requests.
};

std::vector<KnownServer> const& known_servers();

// Accepts "nginx" and "nginx.service". Returns null for any other unit, including another instance of a template.
KnownServer const* known_server(std::string_view unit);

}  // namespace clusterd
