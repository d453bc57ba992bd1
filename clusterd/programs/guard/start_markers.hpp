// The files that let a resource's unit, or its cron jobs, start on this node (platform/os/unit_files.hpp). An emergency stop
// removes them. A thaw puts them back, so that the driver finds the unit as it was, and can tell what has happened to it since.
#pragma once

#include "clusterd/programs/guard/util.hpp"

namespace clusterd::guard {

struct StartMarkers {
    bool allows_unit = false;
    bool allows_cron_jobs = false;
    Text<8> text;  // Of the unit's marker.
};

// `unit` is the cgroup of the resource's unit.
StartMarkers read_start_markers(char const* resource, char const* unit);
void restore_start_markers(char const* resource, char const* unit, StartMarkers const& markers);

}  // namespace clusterd::guard
