// After a command has failed, checks the names that it was given, and says what was probably meant.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

namespace clusterd::tool {

struct TypedName {
    std::string command;      // "move" or "plan fail"
    std::string placeholder;  // as in the help: "RESOURCE|GROUP"
    std::string value;
};

// Returns `stop` with a suggestion added if one of the names is wrong. The right names come from the daemon or, if it is not
// running, from the configuration file.
Stop with_name_advice(Stop stop, std::vector<TypedName> const& names, Options const& options);

}  // namespace clusterd::tool
