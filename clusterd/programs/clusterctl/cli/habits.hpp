// What people type out of habit from systemctl, pcs, crm and similar tools, and the clusterctl command that does the same.
// The command is only named, never run: the tools differ too much in detail.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace clusterd::tool {

// `words` is a rejected command line without its options. Returns full sentences, or nothing.
std::string advice_for_habit(std::vector<std::string> words);

// `valid` are the options of the command that was typed.
std::string advice_for_option(std::string_view option, std::vector<std::string_view> const& valid);

}  // namespace clusterd::tool
