// The file in the state directory that remembers where the groups' programs were seen to write. It blocks.
#pragma once

#include "clusterd/wire/application_state.hpp"

namespace clusterd::applications {

inline constexpr char const* usual_state_directory = "/var/lib/clusterd";

// A missing or damaged file has no entries.
std::vector<procedures::SeenWrite> seen_writes(std::string const& state_directory);

// Keeps one file that still exists for each group and tree, and at most 1,000. It returns them, even if they cannot be stored.
std::vector<procedures::SeenWrite> add_seen_writes(std::string const& state_directory, std::vector<procedures::SeenWrite> writes);

}  // namespace clusterd::applications
