// Finds the distribution's systemd units that would start a server on the data or on the port of a replicated resource. It reads
// the configuration that each unit would use, so the units of other instances are not found.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <string>
#include <vector>

namespace clusterd {

struct PackagedUnit {
    std::string service;  // It may be an alias, or may not be installed.
    bool same_data = false;
    bool same_port = false;
    std::vector<std::string> sockets = {};
};

std::vector<PackagedUnit> packaged_units(ResourceSpec const& resource);

}  // namespace clusterd
