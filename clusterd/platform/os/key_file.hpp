// The file that holds the cluster's key. wire/key.hpp describes its content. All functions block.
//
// Anybody who has the key can act as a node of the cluster, so only the file's owner may have access to it.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/wire/key.hpp"

#include <string>

namespace clusterd {

// Refuses a file that group or others can access, or that belongs to neither root nor the calling user.
Result<KeyRing> load_keys(std::string const& path);

// Creates the file with a new random key and mode 0600. It never overwrites a file.
Result<Done> write_key(std::string const& path);

// Replaces the content atomically, also across a power cut. After an error, the file holds either the old or the new keys.
Result<Done> replace_keys(std::string const& path, KeyRing const& ring);

}  // namespace clusterd
