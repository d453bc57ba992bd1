// Reads a state directory that is in use, and changes nothing. A write in progress can cause an error, so check twice.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <string>

namespace clusterd::store {

// The error names the first file that is missing or damaged, of those that StateStore::open needs.
Result<Done> verify_files(std::string const& directory);

}  // namespace clusterd::store
