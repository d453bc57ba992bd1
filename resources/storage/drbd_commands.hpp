// Command lines for DRBD that work while its files have an error, and while the mirror's link lacks its address.
#pragma once

#include "resources/storage/mirror_words.hpp"

#include <string>
#include <vector>

namespace clusterd {

// drbdadm with these words and the mirror's name, on its last good settings.
std::vector<std::string> drbdadm_command(std::string const& mirror, std::vector<std::string> const& words);

// The calls of drbdsetup that give a running mirror the role "primary" or "secondary". They read no file.
std::vector<std::vector<std::string>> role_commands(std::string const& mirror, MirrorState const& state, std::string const& role);

}  // namespace clusterd
