// Questions to this machine's package manager and other tools. All functions block.
#pragma once

#include "config/profiles/layouts.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace clusterd::machine {

// By the package manager that is installed.
layouts::Family distribution_family();

// The path of an installed program, or an empty text.
std::string program_path(std::string const& name);

// Nothing if the program is missing, hangs, prints more than 4 MiB, or exits with a code above `worst_code`.
std::optional<std::string> output_of(std::vector<std::string> command, int worst_code = 0);

// An empty text if the file is unreadable or longer than `longest_text`.
std::string text_of_file(std::string const& path);

std::vector<std::string> paths_matching(std::string const& pattern);

// All but the loopback addresses.
std::vector<std::string> own_addresses();

struct Package {
    std::string version, source;
    std::vector<std::string> depends;
};

// These three work with dpkg and with rpm.
std::map<std::string, Package> installed_packages();
std::optional<std::map<std::string, std::string>> packages_of_files(std::set<std::string> const& paths);
std::vector<std::string> configuration_of_package(std::string const& package);

}  // namespace clusterd::machine
