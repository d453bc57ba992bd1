// Asks systemd how a unit starts its program.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace clusterd::machine {

struct ShownUnit {
    std::map<std::string, std::string> properties;
    std::map<std::string, std::string> variables;  // From Environment= and the files of EnvironmentFile=.
    std::vector<std::string> environment_files;
    std::vector<std::string> command;  // The first ExecStart=, with the variables' values.
};

// `properties` are the further ones to read, with commas between them. There is no result if systemd does not respond.
std::optional<ShownUnit> show_unit(std::string const& unit, std::string const& properties);

}  // namespace clusterd::machine
