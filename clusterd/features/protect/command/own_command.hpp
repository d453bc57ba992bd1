// The command that the user has typed, for a refusal that names the whole next command.
#pragma once

#include <string>

namespace clusterd::tool::protect {

// With `replaces`, an earlier value of the option is left out.
std::string own_command_with(std::string const& option, std::string const& value, bool replaces);

}  // namespace clusterd::tool::protect
