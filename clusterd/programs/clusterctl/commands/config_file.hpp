// A configuration in a file, as the verbs that take one read it: with everything that `clusterctl check` says about it.
#pragma once

#include "clusterd/programs/clusterctl/text/change_text.hpp"

#include <string>

namespace clusterd::tool {

struct CheckedFile : Configuration {
    std::string xml;
    std::size_t warnings = 0;
    std::string problems;  // the warnings, as JSON
    bool disables_units = false;  // the command disables the new resources' units, so an enabled one is no problem
};
// Whether this machine's units, files and agents are checked too. That runs the agents.
enum class MachineChecks : std::uint8_t { included, skipped };
// Prints each problem on stderr. Throws Stop where the file can't be read or isn't valid.
CheckedFile checked_file(std::string const& path, MachineChecks machine = MachineChecks::included);
// The same for a text, which the messages call `path`.
CheckedFile checked_text(std::string xml, std::string const& path, MachineChecks machine = MachineChecks::included);

}  // namespace clusterd::tool
