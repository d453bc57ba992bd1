// Questions to this machine. All functions block.
#pragma once

#include "clusterd/platform/os/run_program.hpp"
#include "config/profiles/layouts.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace clusterd::machine {

using os::program_path;

// An empty text if the file is unreadable or longer than `longest_text`.
std::string text_of_file(std::string const& path);

std::vector<std::string> paths_matching(std::string const& pattern);

// The tables and scripts in cron's folders.
std::vector<std::string> cron_files();

// All but the loopback addresses.
std::vector<std::string> own_addresses();

}  // namespace clusterd::machine
