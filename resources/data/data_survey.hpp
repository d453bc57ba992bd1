// What `clusterctl add data` finds out about a node before it changes anything. These are actions of wire/actions/data.hpp, and
// all failures throw runtime_error.
#pragma once

#include "clusterd/wire/actions/data.hpp"

namespace clusterd {

std::string resolve_data_path(std::string const& path);
procedures::DataSize measure_data(std::string const& path);
procedures::InspectDataTarget::Reply inspect_data_target(procedures::InspectDataTarget const& action);

// Why nothing can be mounted on the path, or empty. Missing directories are created at the start.
std::string obstacle_to_covering(std::string const& path);

}  // namespace clusterd
