// A copy of a file or tree, from which setup's undo takes back the first copy of a <files>. Failures are thrown as Stop.
#pragma once

#include <string>

namespace clusterd::procedures {

// `arriving` is the other node's machine::Proposal. Returns the copy's directory, which is new and lies in `place`.
std::string save_tree(std::string const& path, std::string const& arriving, std::string const& place);

// A file that is neither the saved nor the arriving version is somebody's edit, and stays. If it takes the place of a saved
// version, the result says where in `keeping` that version is. The function is safe to repeat.
std::string restore_tree(std::string const& path, std::string const& directory, std::string const& keeping = "/var/tmp");

}  // namespace clusterd::procedures
