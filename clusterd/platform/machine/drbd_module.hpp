// DRBD's kernel module: which package has it, which metadata it reads, and whether the next boot will have one that fits.
// clusterd never installs that package.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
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

// The formats of DRBD's metadata, as drbdmeta names them.
enum class DrbdFormat : std::uint8_t { v08, v09 };

// Of the metadata at the end of this disk. The disk may be in use.
std::optional<DrbdFormat> drbd_format_on(std::string const& disk);

// Whether the tools drive the loaded module as DRBD 9. Built for the mainline kernel, it calls itself 8.4 and adds its "core"
// version, which only newer tools read. The first function is pure, and gets /proc/drbd and the output of `drbdadm --version`.
bool is_driven_as_drbd_9(std::string_view module, std::function<std::string()> const& version_of_tools);
bool runs_drbd_9();
bool runs_drbd_8();

// DRBD 9 reads the older format only if it was built for that, and has drbd-utils 9.32 or later.
bool loaded_drbd_reads(DrbdFormat format);

// Two or more sentences without the last full stop. It is empty unless the next boot lacks the module of DRBD or the tunnel,
// while that is in use, or has one that cannot read a mirror's metadata.
std::string module_obstacle_to_reboot();

}  // namespace clusterd::machine
