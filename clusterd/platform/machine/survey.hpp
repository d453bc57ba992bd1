// Collects the facts about this machine that matter to the cluster's groups. All functions block.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/wire/machine_facts.hpp"

namespace clusterd::machine {

Survey survey_machine(Spec const& spec, std::string const& node);

// Fills in the effective lines of the files, up to 256 KiB in all.
Contents read_contents(Contents wanted);

// Adds the routes, the kernel settings and the firewall's rules.
void survey_network(Spec const& spec, Survey& survey);

// Call it before reading the file.
void watch_path(Survey& survey, std::string const& path);

std::vector<std::string> mount_points(Spec const& spec);

// The virtual addresses of a group, each with its prefix length.
std::vector<std::string> floating_addresses(GroupSpec const& group);

}  // namespace clusterd::machine
