// Lets the import see the files of this machine.
#pragma once

#include "config/import/import.hpp"

namespace clusterd::tool {

importing::IncludedFiles local_files();

}  // namespace clusterd::tool
