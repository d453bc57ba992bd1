// Finds the simple commands of a shell script, without running it. Pure.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::backups {

// Only so much of a text is read, and variables add at most as much.
inline constexpr std::size_t longest_script = 256U << 10U;

using Words = std::vector<std::string>;
using Variables = std::map<std::string, std::string>;

// Every branch counts. Assignments change `variables`, and redirections are left out. What cannot be known becomes "$".
void for_each_command(std::string_view script, Variables& variables, std::function<void(Words const&)> const& take);

}  // namespace clusterd::backups
