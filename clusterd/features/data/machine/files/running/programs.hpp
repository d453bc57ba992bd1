// The other programs that are run for a set of files. Each call blocks for at most 30 s.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/features/data/machine/files/exchange/calls.hpp"

namespace clusterd::files {

// A server's configuration can load code, so the command gets no more rights than those who can write the files.
// `also_read` names the other sets that the same command validates.
Rejection run_validation(FilesSpec const& files, std::vector<std::string> also_read = {});
// Those of the files below `root` that have the content which their package installed.
Paths packaged_files(std::string const& root, Paths const& paths);
// Returns why it failed, or nothing. A unit that does not run is left alone.
// `invocation` is empty for the first attempt. It lets a later attempt see that the unit has been restarted instead.
std::string reload_unit(std::string const& unit, std::string& invocation);
// Whether systemd needs a reload to see a change of this file.
bool defines_unit(std::string const& path);
// Both are also true on a machine without systemd.
bool reload_unit_definitions();
bool reload_apparmor();
std::string unified_diff(std::array<std::string, 2> const& labels, std::array<std::string, 2> const& contents);

}  // namespace clusterd::files
