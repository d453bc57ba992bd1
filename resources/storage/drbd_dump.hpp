// Reads the output of `drbdadm dump`. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

// The section with a heading such as "common" or "resource r0", or nothing.
std::string_view section_of_dump(std::string_view dump, std::string const& heading);

// Both nodes' IP addresses in a resource's section.
std::vector<std::string> addresses_in_dump(std::string_view section);

}  // namespace clusterd
