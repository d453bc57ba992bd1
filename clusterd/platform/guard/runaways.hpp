// What left its resource's cgroup: systemd takes who comes by su or login, and what that starts, into a session's own. Called by the client of an
// agent host once all else of the resource has been killed; not by the guard, because to read a process's environment may hang with its storage.
#pragma once

#include <sys/types.h>
#include <string>

namespace clusterd::guard {

// Whoever had started them is dead, so they are the guard's own children by now (it is a subreaper), and known by the resource's mark in their
// environment. They are killed with all below them. How many are still there after 5 s; waits for that long only if there are any.
int kill_runaways(pid_t guard, std::string const& resource);

}  // namespace clusterd::guard
