// The settings of profiles that depend on the whole plan: warm starts, and reloads after a change of files. Pure.
#pragma once

#include "clusterd/features/protect/machine/plan.hpp"
#include "config/profiles/profile.hpp"

namespace clusterd::tool::protect {

// Whether the plan's services can run on both nodes during a move. `group` is the group before they join it.
bool starts_warm(applications::Plan const& plan, GroupSpec const& group, Profiles const& profiles);

// Data and jobs are on one node only, so a group that gets them must stop its services before it moves.
std::string without_warm_starts(std::string const& xml, std::string const& group);

// Makes the plan's new <files> elements that hold the profile's configuration reload `resource`.
std::string with_reloads(std::string const& xml, applications::Plan const& plan, Profile const& profile,
                         std::string const& resource);

}  // namespace clusterd::tool::protect
