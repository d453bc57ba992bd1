// Looks for the reason why a server that is known to fail does so. A clue alone is no fault.
#pragma once

#include "config/profiles/profile.hpp"

#include <string>
#include <vector>

namespace clusterd {

// From the logs and the document roots that the profile names.
std::vector<std::string> site_clues(Profile const& profile);
// Empty if the directory has an index file with content. `placeholder` is the name of a further one.
std::string flaw_of_document_root(std::string const& root, std::string const& placeholder = {});

}  // namespace clusterd
