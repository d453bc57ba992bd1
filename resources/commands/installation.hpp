// Finds what must be installed before a <process>, <script>, <service> or <ocf> can start. The agent host makes it an obstacle.
//
// An obstacle on the standby prevents a failover, so this names only what is certain to make a start fail.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <string>

namespace clusterd {

// Empty if nothing is missing, and for other types. With the attribute `files-provided`, another resource may bring files along, so
// only the system's own directories are examined.
std::string missing_installation(ResourceSpec const& resource, Instant deadline);

}  // namespace clusterd
