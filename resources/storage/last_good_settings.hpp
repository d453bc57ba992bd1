// drbdadm refuses every command while any of DRBD's files has an error. Each mirror therefore has a copy of its settings as they
// were when the files last parsed. It stands by itself, and features/data/job/mirrors/settings_refresh.hpp keeps it current.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <functional>
#include <string>

namespace clusterd {

inline constexpr char const* drbd_directory = "/etc/drbd.d/";

std::string last_good_settings_path(std::string const& mirror);
bool is_written_by_clusterd(std::string const& mirror);  // Otherwise the resource is hand-written.

// The copy's first line, as it would be now. It changes with DRBD's files and with the module's version.
std::string stamp_of_drbd_files();

// The resource's section, with what it inherits. `dump` runs `drbdadm -d dump MIRROR`, and is called only if the copy is stale.
Result<std::string> settings_of_mirror(std::string const& mirror, std::function<Result<std::string>()> const& dump);

}  // namespace clusterd
