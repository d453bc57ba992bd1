// The systemd unit that replaces a <process> or a <script>. Pacemaker's generic agent would pass the command through two shells.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <string>

namespace clusterd::exporting {

std::string unit_file_for(ResourceSpec const& resource);

}  // namespace clusterd::exporting
