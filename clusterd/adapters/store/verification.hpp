// Reads a state directory that is in use, and changes nothing. A write in progress can cause an error, so check twice.
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/core/model/result.hpp"

#include <string>

namespace clusterd::store {

struct StoredFiles {
    StoreId id = 0;
    Decision decision = {};  // Without its configuration.
    std::string xml = {};    // It is empty if no decision was stored yet.
};

// The error names the first file that is missing or damaged, of those that StateStore::open needs.
Result<StoredFiles> verify_files(std::string const& directory);

}  // namespace clusterd::store
