// Looks for the reason why a web server that is known to fail does so. A clue alone is no fault.
#pragma once

#include <string>
#include <vector>

namespace clusterd {

// From the error log and the document roots of nginx or Apache. Other units have none.
std::vector<std::string> site_clues(std::string const& unit);
// Empty if the directory has an index file with content.
std::string flaw_of_document_root(std::string const& root);

}  // namespace clusterd
