// Parks a frozen unit's processes in a frozen cgroup below the unit's own, so that the unit's own cgroup need not stay frozen.
//
// systemd treats that cgroup as its property. Version 252 thaws it for each stop or reload. Version 257 starts the unit's commands
// in it, and PID 1 then hangs until the thaw. Neither version touches the freezer of a cgroup below it.
#pragma once

namespace clusterd::guard {

// Each function takes the path of the unit's cgroup. That cgroup must be frozen for these two.
[[nodiscard]] bool park_processes(char const* unit);  // False if a process is left outside.
void unpark_processes(char const* unit);

// Kills the processes that are not parked, such as a command that systemd has started. False if parked ones have been thawed.
[[nodiscard]] bool keep_parked(char const* unit);

}  // namespace clusterd::guard
