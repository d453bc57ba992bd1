// The line of a <data> directory in `clusterctl status`.
#pragma once

#include "clusterd/core/model/status.hpp"

namespace clusterd::tool {

// The promise, the standby's state and the free space. It is empty if the resource is no <data>.
std::string data_summary(Status const& status, GroupStatus const& group, std::string const& resource, std::int64_t now_ms);

}  // namespace clusterd::tool
