// Finds the processes of a service, and reads their parts of its description. A process is named by its ID, as /proc spells it.
#pragma once

#include "clusterd/platform/machine/service/description.hpp"

namespace clusterd::machine {

std::vector<std::string> all_processes();
// `cgroup` is a path such as a unit's ControlGroup, without the mount point.
std::vector<std::string> processes_in_cgroup(std::string const& cgroup, std::size_t most = SIZE_MAX);
std::vector<std::string> processes_in_cgroup_directory(std::string const& directory, std::size_t most = SIZE_MAX);

// The path in the unified hierarchy, without the mount point.
std::string cgroup_of_process(std::string const& process);
// It is empty for a process outside any service. The processes of a <process> have the name that process_unit() gives.
std::string unit_of_process(std::string const& process);
std::string process_unit(std::string const& resource);

// The step of describe_service() for one process.
void look_at_process(std::string const& process, ServiceParts const& parts, ServiceDescription& service);

// These are pure. They take the text of a process's file `cgroup`, that of its `status`, and one line of its `maps`.
std::string unit_in_cgroups(std::string_view text);
ProcessDescription parse_process_status(std::string_view text);
void add_mapping(std::string_view line, ServiceDescription& service);

}  // namespace clusterd::machine
