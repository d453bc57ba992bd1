// The implementations of PackageManager, and what they share. Other modules use package_manager.hpp.
#pragma once

#include "clusterd/platform/machine/packages/package_manager.hpp"

namespace clusterd::machine {

PackageManager const& dpkg_and_apt();
PackageManager const& rpm_and_dnf();

PackageManager::Words with_operands(PackageManager::Words command, auto const& operands) {
    command.emplace_back("--");
    command.insert(command.end(), operands.begin(), operands.end());
    return command;
}

// The lines that the command prints.
PackageManager::Words package_listing(PackageManager::Words command, int worst_code = 0);

// The readable files that have the given checksums, or those that have others. A checksum's length tells the algorithm.
PackageManager::Paths files_with_checksums(std::map<std::string, std::string> const& checksums, bool equal);

}  // namespace clusterd::machine
