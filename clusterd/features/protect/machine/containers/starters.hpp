// Finds the units that start containers. All functions block, and need root.
#pragma once

#include "clusterd/features/protect/machine/containers/container.hpp"

namespace clusterd::applications {

// A service that is active or enabled, and whose command, script or processes run an engine or Compose.
struct Starter {
    std::string unit = {};
    bool is_active = false;
    bool creates_containers = false;  // It uses `run` or `create`, and not Compose.
    std::string user = {}, directory = {}, cgroup = {};
    procedures::Texts words = {};    // Of its command, its script and its processes.
    std::string other_program = {};  // A process that is neither in a container nor a helper of the engine.
};

std::vector<Starter> container_starters();

// `all` has the containers of this machine.
bool starts(Starter const& starter, Container const& container, std::vector<Container> const& all);

// The account that runs a rootless podman container, project or user unit of this name. Otherwise it is empty.
std::string rootless_owner_of(std::string const& name);
// The account that runs a Docker daemon without root. Otherwise it is empty.
std::string owner_of_rootless_docker();

}  // namespace clusterd::applications
