// DRBD's kernel module: which package has it, and whether the next boot will have it. clusterd never installs that package.
#pragma once

#include <string>
#include <string_view>

namespace clusterd::machine {

// A sentence without its full stop. `os_release` is the text of that file, and `kernel` is as `uname -r` prints it. Pure.
std::string advice_on_drbd_module(std::string_view os_release, std::string const& kernel);

// The cause and the next step after `modprobe drbd` has failed with this message.
std::string why_drbd_does_not_load(std::string const& failure);

// ELRepo has its own name for the package with drbdadm. Debian, EPEL and LINBIT call it drbd-utils.
std::string drbd_tools_package(std::string const& repositories = "/etc/yum.repos.d");

bool has_drbd_devices();

// It is empty unless DRBD is in use, and the newest kernel that was installed since the boot lacks the module.
std::string drbd_obstacle_to_reboot();

}  // namespace clusterd::machine
