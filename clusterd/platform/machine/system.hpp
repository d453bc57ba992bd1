// Questions to this machine and its tools. All functions block.
#pragma once

#include "config/profiles/layouts.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace clusterd::machine {

// The path of an installed program, or an empty text.
std::string program_path(std::string const& name);

// Nothing if the program is missing, hangs, prints more than `most_bytes`, or exits with a code above `worst_code`.
std::optional<std::string> output_of(std::vector<std::string> command, int worst_code = 0, std::size_t most_bytes = 4U << 20U);

// An empty text if the file is unreadable or longer than `longest_text`.
std::string text_of_file(std::string const& path);

std::vector<std::string> paths_matching(std::string const& pattern);

// All but the loopback addresses.
std::vector<std::string> own_addresses();

}  // namespace clusterd::machine
