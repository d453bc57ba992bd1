// Keeps the programs that an OCF agent or a command starts through su(1) or runuser(1) in the resource's cgroup.
//
// These commands open a PAM session, and pam_systemd asks logind over D-Bus to move the caller into a session scope. There the
// guard would not kill it when the permit expires. Without a reachable system bus, pam_systemd fails, which PAM ignores.
#pragma once

#include <string>

namespace clusterd {

inline constexpr char no_system_bus[] = "DBUS_SYSTEM_BUS_ADDRESS=unix:path=/run/clusterd/no-login-session";

// Whether the script at `path` switches users in that way and does not use D-Bus itself. Reads at most 1 MiB.
bool ocf_agent_opens_sessions(std::string const& path);
// The same for a command line, and for the scripts that it names by absolute paths.
bool command_opens_sessions(std::string const& command);

}  // namespace clusterd
