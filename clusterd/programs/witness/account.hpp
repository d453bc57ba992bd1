// The witness's files belong to an unprivileged user. Root takes that user's identity before it touches any of these files, so
// that a file or link planted by that user cannot mislead root. All functions throw Failure.
#pragma once

#include <string>

namespace clusterd::witness {

// Creates the directory unless it exists. The default directory belongs to the user clusterd-witness.
void create_witness_directory(std::string const& directory);

// If this process runs as root, it permanently becomes the user who owns the directory.
void become_owner_of(std::string const& directory);

}  // namespace clusterd::witness
