// Finds out what a unit in the sandbox is waiting for. A cgroup is given as systemd names it.
#pragma once

#include <string>

namespace clusterd::trial {

// The question that a program has put to the administrator through systemd, or empty.
std::string password_question();
// Whether a process computes, waits for the processor or waits for a disk.
bool is_working(std::string const& cgroup);
// The names of the newest processes. Their arguments may be secret.
std::string programs_in(std::string const& cgroup);

}  // namespace clusterd::trial
