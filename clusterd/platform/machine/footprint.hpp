// Finds the programs, units and configuration behind a resource on this machine. All functions block.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace clusterd::machine {

struct Footprint {
    std::set<std::string> programs;
    std::set<std::string> units;
    std::set<std::string> unit_files;  // With the drop-ins, except those of clusterd.
    std::set<std::string> users;
    std::set<std::string> configuration;  // The server's usual files and directories.
    std::set<std::string> named;          // The files and directories that the unit or the resource names.
    std::set<std::string> local;          // Files of the configuration that belong to one machine.
    std::set<std::string> profiles;       // The operator's files that describe the server.
    std::string validate;
    bool validation_needs_root = true;
    std::string extensions;  // The names of the packages that extend the server start with this text.
    bool reloads = false;
    bool is_known = false;    // The configuration need not be derived from the package.
    bool is_complete = true;  // systemd has responded.
};

Footprint footprint_of(ResourceSpec const& resource);

// `packages` maps files to their packages, and includes the footprint's unit files.
void add_packaged_configuration(Footprint& footprint, std::map<std::string, std::string> const& packages);

std::string samba_configuration();

}  // namespace clusterd::machine
