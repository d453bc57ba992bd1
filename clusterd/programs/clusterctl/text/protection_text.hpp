// What keeps a node that lost a group from writing to the group's disks, for status (core/model/protection.hpp). Pure.
#pragma once

#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/core/model/status.hpp"

#include <string>

namespace clusterd::tool {

// A line for each kind of protection, with the groups that have it; empty where no group has a shared disk.
std::string protection_text(Status const& status, Paint const& paint);

// What an owner that loses its permit does with each group. It is empty if it would kill them all.
std::string freezing_text(Status const& status, Paint const& paint);

}  // namespace clusterd::tool
