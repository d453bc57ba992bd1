// How a replicated server is started, and the files with which systemd does that. Pure.
#pragma once

#include <string>
#include <vector>

namespace clusterd {

struct ServerLaunch {
    std::vector<std::string> argv;
    std::string user;
    std::vector<std::string> environment = {};
    int output_fd = -1;                 // By default, the output goes to the journal.
    std::string options_variable = {};  // The unit's variable with further options.
    std::size_t options_position = 1;   // They come before this argument.
    std::string writable = {};          // The sandbox must not make this directory read-only.
};

struct ServerUnitPlaces {
    std::string start_marker, environment_file, output;
};

// `packaged` has the texts of a unit file and its drop-ins. The result keeps their settings for the process, and nothing else.
std::string server_unit_text(std::string const& resource, std::vector<std::string> const& packaged, ServerLaunch const& launch,
                             ServerUnitPlaces const& places);
std::string environment_file_text(std::vector<std::string> const& assignments);

}  // namespace clusterd
