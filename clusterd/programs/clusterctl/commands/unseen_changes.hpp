// What a file would take away without its author's knowledge: the changes of commands (config/edit/command_stamp.hpp), and jobs.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"

#include <string>

namespace clusterd::tool {

// Says what `file` would undo, and how to get the current text. The result names the elements, and is empty if there are none.
std::string warn_about_unseen_changes(Options const& options, std::string const& active, std::string const& file);

// Returns whether it has warned.
bool warn_about_dropped_jobs(Spec const& active, Spec const& proposed);

}  // namespace clusterd::tool
