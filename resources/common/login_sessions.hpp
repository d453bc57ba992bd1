// Keeps the programs that an OCF agent or a command starts through su(1) or runuser(1) in the resource's cgroup.
//
// These commands open a PAM session, and pam_systemd asks logind to move the caller into a session scope, where it would outlive a
// killed guard. No session of the class "none" is registered: logind refuses it up to systemd 257, which PAM ignores.
#pragma once

namespace clusterd {

inline constexpr char no_login_session[] = "XDG_SESSION_CLASS=none";

}  // namespace clusterd
