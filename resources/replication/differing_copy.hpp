// The data of a replica that a comparison has found different, and that is set aside for its rebuild.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <string>

namespace clusterd {

inline constexpr char const* differing_suffix = "-differing";

// The path of such data in the folder, or the empty string.
std::string differing_copy_in(std::string const& folder);

// The new copy must leave room to grow beside the old one.
Result<Done> check_room_for_second_copy(std::string const& data_directory);

}  // namespace clusterd
