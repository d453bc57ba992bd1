// Carries the owners and modes of a file and its directories to another machine. Accounts go by name.
#pragma once

#include <string>
#include <vector>

namespace clusterd::procedures {

// Four texts for the file and for each directory above it: the path, the user, the group and the mode.
std::vector<std::string> rights_along(std::string const& path);

// Does nothing if `rights` does not list the path. If an account is unknown, root takes its place, and a warning is added.
void give_rights(std::string const& path, std::vector<std::string> const& rights, std::vector<std::string>& warnings);

}  // namespace clusterd::procedures
