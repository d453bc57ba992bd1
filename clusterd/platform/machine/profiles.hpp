// Reads the profiles of applications on this machine. It blocks.
#pragma once

#include "config/profiles/profile.hpp"

namespace clusterd::machine {

// A file of the administrator replaces the packaged one of the same name.
Result<std::vector<Profile>> installed_profiles();

}  // namespace clusterd::machine
