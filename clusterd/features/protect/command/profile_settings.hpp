// The settings of profiles that depend on the whole plan: warm starts, and reloads after a change of files. Pure.
#pragma once

#include "clusterd/features/protect/machine/plan.hpp"
#include "config/profiles/profile.hpp"

namespace clusterd::tool::protect {

// Whether the plan's services can run on both nodes during a move. `group` is the group before they join it.
bool starts_warm(applications::Plan const& plan, GroupSpec const& group, Profiles const& profiles);

// Makes the plan's new <files> elements that hold the profile's configuration reload `resource`.
std::string with_reloads(std::string const& xml, applications::Plan const& plan, Profile const& profile,
                         std::string const& resource);

}  // namespace clusterd::tool::protect
