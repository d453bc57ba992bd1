// The files in the run directory that tell of the units of frozen groups. packaging/frozen-unit uses them too.
#pragma once

#include "clusterd/platform/os/unit_files.hpp"

namespace clusterd::unit_files {

// The worker keeps a file for each unit of a frozen group. It has the resource, and "stop" or "refuse" for `systemctl stop`.
inline std::filesystem::path frozen_units_directory(std::string const& run_dir) {
    return marker_root(run_dir) / "@frozen";
}

// It has a file for each resource whose unit an administrator has stopped while it was frozen. After a thaw, the driver sees that
// stop itself. If the group is killed instead, the file carries the stop to the next start on this node.
inline std::filesystem::path stops_while_frozen_directory(std::string const& run_dir) {
    return marker_root(run_dir) / "@stopped-while-frozen";
}

}  // namespace clusterd::unit_files
