// Finds the files of the AppArmor profiles that confine a service.
#pragma once

#include <set>
#include <string>
#include <vector>

namespace clusterd::machine {

inline constexpr char apparmor_directory[] = "/etc/apparmor.d";

// The files that define the processes' profiles, and those that they include, unless a file has no rule.
std::set<std::string> apparmor_files_of(std::vector<std::string> const& processes);

}  // namespace clusterd::machine
