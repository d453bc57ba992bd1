// The profiles in config/applications/, which the build puts into the programs (packaging/cmake/profiles.cmake). Pure.
#pragma once

#include "config/profiles/profile.hpp"

#include <map>

namespace clusterd {

// Both are by file name. A test ensures that every text is a valid profile.
std::map<std::string, std::string_view> shipped_profile_texts();
std::map<std::string, Profile> const& shipped_profiles();

}  // namespace clusterd
