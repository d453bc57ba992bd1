// The file in the run directory in which the guard lists the frozen cgroups, before it reports the emergency stop.
// It removes the file when a thaw has put the units' markers back, or when it has killed everything.
// Each line has the resource, 1 if the cgroup's sockets are silenced and 0 otherwise, and the cgroup's directory.
#pragma once

namespace clusterd::guard {

inline constexpr char frozen_list_name[] = "frozen";

}  // namespace clusterd::guard
