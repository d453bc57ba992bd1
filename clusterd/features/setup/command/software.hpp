// Finds the programs and units of this machine, and their packages. Each result has one text for each argument, and the text is
// empty if there is no answer.
#pragma once

#include <string>
#include <vector>

namespace clusterd::tool::setup {

// The paths of programs and other files. A name without a slash is searched for in the system's directories.
std::vector<std::string> locate_programs(std::vector<std::string> const& names);

// Asks dpkg or rpm.
std::vector<std::string> packages_of_paths(std::vector<std::string> const& paths);

// The paths of the files that the node needs for this configuration, as group_software.hpp finds them here.
std::vector<std::string> software_for_node(std::string const& xml, std::string const& node);

}  // namespace clusterd::tool::setup
