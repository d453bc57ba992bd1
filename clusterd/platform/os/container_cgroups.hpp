// Finds the running containers of podman and Docker by their cgroups, without asking an engine.
#pragma once

#include <map>
#include <string>

namespace clusterd::os {

// Each container's id, with the directory of its cgroup (version 2).
std::map<std::string, std::string> container_cgroups();

}  // namespace clusterd::os
