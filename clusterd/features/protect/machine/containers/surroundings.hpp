// What a container needs of its machine: its mounts, its project's and its unit's files, and its engine. All functions block.
#pragma once

#include "clusterd/features/protect/machine/containers/starters.hpp"
#include "clusterd/features/protect/machine/facts.hpp"

namespace clusterd::applications {

// The real path of a mount in which the container can keep state. Otherwise it is empty.
std::string place_of_state(ContainerMount const& mount);

void add_mounts_of(Container const& container, Facts& facts);
void add_files_of_project(Container const& container, Facts& facts);
void add_files_of_starter(Starter const& starter, Facts& facts);
// The engine's packages and settings.
void add_engine_of(Container const& container, Facts& facts);

// ADDRESS:PORT of a server outside all containers that the container is connected to. Otherwise it is empty.
std::string local_server_of(Container const& container);

}  // namespace clusterd::applications
