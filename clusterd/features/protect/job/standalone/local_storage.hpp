// Turns this node's copies and mirrors into ordinary directories and mounts.
#pragma once

#include "clusterd/features/protect/job/standalone/lone_node.hpp"

namespace clusterd::standalone {

// It can be repeated after a failure, deletes no data, and throws runtime_error.
void release_local_storage(GroupSpec const& group);

std::string fstab_line(std::string const& device, std::string const& point, std::string const& type, std::string const& options);

}  // namespace clusterd::standalone
